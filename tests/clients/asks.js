// asks.js CHECK PORT... - unmodified libraries on the members of a fleet. Prints one line of JSON.
import Redis5 from "ioredis";
import Redis6 from "ioredis6";
import { createAdapter } from "@socket.io/redis-adapter";
import { Server } from "socket.io";
import { io } from "socket.io-client";
import { createServer } from "node:http";
import { once } from "node:events";

const [check, ...ports] = process.argv.slice(2);

async function poll(connect) {
    for (const port of ports) {
        const inbox = connect(port), replies = connect(port);
        inbox.on("message", (_, text) => replies.call("HEARSAY", "REPLY", text.split(" ")[0], "v1"));
        await inbox.subscribe(check);
    }
    return connect(ports[0]).call("HEARSAY", "ASK", check, "version", "REPLIES");
}

// Each member has one server with two clients.
async function sockets() {
    const servers = [];
    for (const port of ports) {
        const http = createServer().listen(0, "127.0.0.1"), inbox = new Redis5(+port);
        const server = new Server(http, { adapter: createAdapter(new Redis5(+port), inbox) });
        server.on("who", (reply) => reply(port));
        servers.push(server);
        await once(http, "listening");
        await inbox.ping();
        for (let k = 0; k < 2; k++) {
            const url = `http://127.0.0.1:${http.address().port}`;
            const client = io(url, { forceNew: true, transports: ["websocket"] });
            client.on("ask", (reply) => reply(port));
            await new Promise((done) => client.once("connect", done));
        }
    }
    const found = [await servers[0].fetchSockets(), await servers[0].serverSideEmitWithAck("who"),
        await servers[0].timeout(5000).emitWithAck("ask")];
    return found.map((list) => list.length);
}

const checks = {
    ioredis5: () => poll((port) => new Redis5(+port)),
    resp2: () => poll((port) => new Redis6(+port, { protocol: 2 })),
    resp3: () => poll((port) => new Redis6(+port, { protocol: 3, replyMapping: "resp3" })),
    sockets,
};
console.log(JSON.stringify(await checks[check]()));
process.exit(0);
