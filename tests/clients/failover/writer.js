// writer.js LIBRARY HOST PORT KEY OPTIONS - writes to one key 100 times a second.
//
// OPTIONS is a JSON object for the library's constructor. Prints the library's version, then
// "ok" or "error" for each write.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const [library, host, portText, key, optionsText] = process.argv.slice(2);
const port = Number(portText);
const options = JSON.parse(optionsText);

const connectors = {
    async ioredis() {
        const { Cluster } = await import("ioredis");
        return new Cluster([{ host, port }], options).on("error", () => {});
    },
    async redis() {
        const { createCluster } = await import("redis");
        const rootNodes = [{ url: `redis://${host}:${port}` }];
        const cluster = createCluster({ rootNodes, ...options }).on("error", () => {});
        await cluster.connect();
        return cluster;
    },
    async "@valkey/valkey-glide"() {
        const { GlideClusterClient, Logger } = await import("@valkey/valkey-glide");
        Logger.init("off");
        return GlideClusterClient.createClient({ addresses: [{ host, port }], ...options });
    },
};

const manifest = new URL(`node_modules/${library}/package.json`, import.meta.url);
console.log(JSON.parse(readFileSync(manifest)).version);
const client = await connectors[library]();
for (;;) {
    console.log(await client.set(key, "x").then(() => "ok", () => "error"));
    await sleep(10);
}
