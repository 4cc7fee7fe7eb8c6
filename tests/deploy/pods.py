"""Runs the pods of rendered manifests without a container engine. Needs root.

A pod's containers run their own commands, as their own users, in a host of lib.network. Only paths
are replaced: each volume is a directory, and the image is a copy of the programs and scripts.
"""
import os
import re
import shutil
import subprocess

import lib

ZONE_LABEL = "metadata.labels['topology.kubernetes.io/zone']"
LOCALHOST = "127.0.0.1 localhost\n"


class Container(lib.Server):
    def is_up(self):
        return "Ready to accept connections" in self.read_log()


class Pod:
    """`state` stands for the claim or the host's directory, and outlives the pod."""

    def __init__(self, case, kind, name, host, zone=""):
        self.case, self.name, self.host = case, name, host
        self.spec = case.manifest(kind)["spec"]["template"]["spec"]
        self.main = self.spec["containers"][0]
        self.fields = {"status.podIP": host.address, "status.hostIP": host.address,
                       "metadata.name": name, "metadata.namespace": "default",
                       "spec.nodeName": name, ZONE_LABEL: zone}
        self.state = case.public_directory()
        if kind == "StatefulSet":  # fsGroup applies to a claim, but not to a host's directory
            os.chown(self.state, 0, self.spec["securityContext"]["fsGroup"])
            self.state.chmod(0o770)
        self.paths, self.running = {}, []

    def placed(self, text):
        pattern = "|".join(sorted(self.paths, key=len, reverse=True))
        return re.sub(pattern, lambda found: str(self.paths[found[0]]), text)

    def files_of(self, volume):
        if "configMap" in volume:
            return self.case.manifest("ConfigMap")["data"]
        return self.case.secrets[volume["secret"]["secretName"]] if "secret" in volume else {}

    def mount(self):
        directories = {volume["name"]: self.case.public_directory()
                       for volume in self.spec["volumes"]} | {"state": self.state}
        self.paths = {mount["mountPath"]: directories[mount["name"]]
                      for mount in self.main["volumeMounts"]}
        self.paths["/usr/share/hearsay"] = self.case.image
        group = self.spec["securityContext"]["fsGroup"]
        for volume in self.spec["volumes"]:
            directory = directories[volume["name"]]
            if "emptyDir" in volume:
                directory.chmod(0o777)
            for name, text in self.files_of(volume).items():
                (directory / name).write_text(self.placed(text))
                os.chown(directory / name, 0, group)
                (directory / name).chmod(volume.get("secret", {}).get("defaultMode", 0o644))

    def value_of(self, variable):
        source = variable.get("valueFrom", {})
        if secret := source.get("secretKeyRef"):
            return self.case.secrets[secret["name"]][secret["key"]]
        return self.fields[source["fieldRef"]["fieldPath"]] if source else variable["value"]

    def command(self, container, words=None):
        env = {variable["name"]: self.value_of(variable) for variable in container.get("env", [])}
        security = self.spec["securityContext"] | container["securityContext"]
        words = words or container.get("command", ["hearsayd"]) + container.get("args", [])
        return [*self.host.inside, "setpriv", f"--reuid={security['runAsUser']}",
                f"--regid={security['runAsGroup']}", "--clear-groups", "--pdeathsig=KILL",
                "env", "-i", "-C", "/", f"PATH={self.case.image}:/usr/bin:/bin",
                *(f"{name}={value}" for name, value in env.items()),
                *(self.placed(re.sub(r"\$\((\w+)\)", lambda found: env[found[1]], word))
                  for word in words)]

    def start(self):
        self.mount()
        for container in self.spec.get("initContainers", []):
            subprocess.run(self.command(container), check=True)
        for container in self.spec["containers"]:
            process = self.case.keep(Container(f"{self.name}/{container['name']}"))
            process.args = self.command(container)
            self.running.append(process.start(wait=container is self.main))
        return self

    def stop(self):
        if hook := self.main.get("lifecycle"):
            self.case.assertEqual(self.exec(*hook["preStop"]["exec"]["command"]).returncode, 0)
        while self.running:
            self.running.pop().stop()

    def exec(self, *words):
        return subprocess.run(self.command(self.main, words), text=True, check=False, timeout=120,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def port(self, name):
        return next(port["containerPort"] for port in self.main["ports"] if port["name"] == name)

    def call(self, *words, login=()):
        """A command from another pod. An error reply is returned as '-TEXT'."""
        connection = lib.resp.connect(self.port("client"), self.host.address)
        with lib.resp.Client.over(connection) as client:
            try:
                if login:
                    client.call("AUTH", *login)
                return client.call(*words)
            except lib.resp.Error as error:
                return f"-{error}"


class PodCase(lib.Case):
    """The test's own namespace stands for another pod. Set `manifests` before pods are made."""

    patience_s = 60

    def setUp(self):
        self.switch = self.enterContext(lib.network.Switch())
        self.switch.attach("10.0.0.200")
        self.image = self.public_directory()
        scripts = ("hand-over", "meet-peers", "reload-keys")
        for path in lib.HEARSAYD, lib.CTL, *(lib.ROOT / "deploy/kubernetes" / s for s in scripts):
            shutil.copy(path, self.image)
        key = subprocess.check_output([lib.CTL, "keygen"], text=True)
        self.secrets = {"fleet-key": {"keys": key}, "consul-token": {"token": "writer"}}
        self.manifests = []
        lib.own_mounts()
        self.hosts_file = self.public_directory() / "hosts"
        self.hosts_file.write_text(LOCALHOST)
        subprocess.run(["mount", "--bind", self.hosts_file, "/etc/hosts"], check=True)
        self.addCleanup(subprocess.run, ["umount", "/etc/hosts"], check=True)

    def public_directory(self):
        directory = self.directory()
        directory.chmod(0o755)
        return directory

    def manifest(self, kind):
        return next(one for one in self.manifests if one["kind"] == kind)

    def stateful_pods(self, count):
        """Starts pods of the StatefulSet, and gives its headless Service their addresses."""
        workload = self.manifest("StatefulSet")
        release, service = workload["metadata"]["name"], workload["spec"]["serviceName"]
        pods = [Pod(self, "StatefulSet", f"{release}-{k}", self.switch.host())
                for k in range(count)]
        name = f"{service}.default.svc.cluster.local"
        self.hosts_file.write_text(LOCALHOST + "".join(
            f"{pod.host.address} {service} {name} {name}.\n" for pod in pods))
        return [pod.start() for pod in pods]

    def assert_closed(self, pod):
        for command in ("SHUTDOWN", "CONFIG SET protected-mode no", "CONFIG GET requirepass",
                        "ACL SETUSER default +@all", "CLUSTER RESET", "CLUSTER MEET 10.0.0.200 1",
                        "CLUSTER FAILOVER TAKEOVER", "DEBUG SLEEP 1", "CLIENT PAUSE 9999",
                        "HEARSAY LEAVE", "HEARSAY DRAIN", "HEARSAY TAG SET a b",
                        "HEARSAY GUARD PAUSE 60"):
            self.assertRegex(pod.call(*command.split()), "^-(NOPERM|NOAUTH|DENIED)", command)
        self.assertRegex(pod.call("SHUTDOWN", login=("admin", "")), "^-(WRONGPASS|DENIED)")
        self.assertTrue(pod.running[0].alive())
