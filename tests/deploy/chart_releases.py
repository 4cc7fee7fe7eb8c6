#!/usr/bin/python3
"""Helm installs and upgrades releases on a real API server, and real processes run the result.

Needs root, and helm, kubectl, etcd, kube-apiserver and kube-controller-manager on PATH.
HS_OLD_CHART names the chart of version 1.5, whose releases gave every pod every command."""
import base64
import json
import os
import secrets
import subprocess

import yaml

import lib
from pods import PodCase

CHART, OLD_CHART = lib.ROOT / "deploy/kubernetes/chart", os.environ["HS_OLD_CHART"]
GUARDS = "--set=guard.monitor=10.0.0.200:1"
WARNING = "WARNING: every pod can send administrative commands"


class Releases(PodCase):
    def setUp(self):
        super().setUp()
        home, token = self.directory(), secrets.token_hex()
        (home / "tokens").write_text(f"{token},test,test,system:masters\n")
        subprocess.run(["openssl", "genrsa", "-out", home / "key"], check=True, capture_output=True)
        os.environ["KUBECONFIG"] = str(home / "config")
        (home / "config").write_text(json.dumps({
            "current-context": "test", "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": "https://127.0.0.1:6443",
                                                      "insecure-skip-tls-verify": True}}]}))
        self.serve("etcd", f"--data-dir={home}/etcd", "--unsafe-no-fsync")
        self.serve("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--cert-dir={home}",
                   "--advertise-address=10.0.0.200", f"--token-auth-file={home}/tokens",
                   "--service-account-issuer=test", f"--service-account-key-file={home}/key",
                   f"--service-account-signing-key-file={home}/key",
                   "--service-cluster-ip-range=10.96.0.0/24")
        self.wait(lambda: subprocess.run(["kubectl", "get", "--raw=/readyz"], check=False,
                                         capture_output=True).returncode == 0, 240)
        self.serve("kube-controller-manager", f"--kubeconfig={home}/config", "--secure-port=0",
                   "--controllers=serviceaccount-token-controller", "--leader-elect=false",
                   f"--service-account-private-key-file={home}/key")

    def serve(self, *command):
        server = self.keep(lib.Server(command[0]))
        server.args = list(command)
        server.start(wait=False)

    def run_release(self, release, text):
        """Starts a pod of these manifests, with the password that Kubernetes has generated."""
        self.manifests = [one for one in yaml.safe_load_all(text) if one]
        if any(one["kind"] == "Secret" for one in self.manifests):
            token = self.wait(lambda: subprocess.check_output(
                ["kubectl", "get", "secret", f"{release}-admin", "-o=jsonpath={.data.token}"]))
            self.secrets[f"{release}-admin"] = {"token": base64.b64decode(token).decode()}
        return self.stateful_pods(1)[0]

    def helm(self, verb, release, *options, is_open):
        notes = subprocess.check_output(["helm", verb, release, CHART, *options], text=True)
        self.assertEqual(WARNING in notes, is_open, notes)
        manifests = subprocess.check_output(["helm", "get", "manifest", release])
        pod = self.run_release(release, manifests)
        if is_open:
            self.assertEqual(pod.call("CLUSTER", "SAVECONFIG"), "OK")
        else:
            self.assert_closed(pod)
        self.assertEqual(pod.exec("hearsayctl", "tag", "set", "a=b").returncode, 0)

    def install_old(self, release, *options):
        subprocess.run(["helm", "install", release, OLD_CHART, *options], check=True,
                       stdout=subprocess.DEVNULL)

    def a_fresh_install_stays_closed_and_keeps_its_password(self):
        self.helm("install", "fresh", is_open=False)
        password = self.secrets["fresh-admin"]
        self.helm("upgrade", "fresh", is_open=False)
        self.helm("upgrade", "fresh", "--reuse-values", is_open=False)
        self.assertEqual(self.secrets["fresh-admin"], password)

    def an_old_release_stays_open_until_it_is_closed(self):
        self.install_old("old")
        self.helm("upgrade", "old", "--reuse-values", is_open=True)
        self.helm("upgrade", "old", "--reset-values", is_open=True)
        self.helm("upgrade", "old", "--set=anonymousAdmin=false", is_open=False)
        self.helm("upgrade", "old", "--reset-values", is_open=False)
        self.install_old("guards", GUARDS)
        self.helm("upgrade", "guards", GUARDS, is_open=True)

    def a_release_that_loses_its_password_is_closed(self):
        self.install_old("own", "--set=extraConfig=requirepass chosen")
        self.helm("upgrade", "own", "--reset-values", is_open=False)

    def applied_manifests_keep_their_password(self):
        plain, passwords = CHART.parent / "hearsay.yaml", []
        for _ in range(2):
            subprocess.run(["kubectl", "apply", "-f", plain], check=True, stdout=subprocess.DEVNULL)
            self.assert_closed(self.run_release("hearsay", plain.read_text()))
            passwords.append(self.secrets["hearsay-admin"])
        self.assertEqual(*passwords)

    def the_api_server_accepts_a_member_on_every_node(self):
        values = f"--values={CHART.parent}/values-every-node.yaml"
        self.helm("install", "nodes", values, is_open=False)
        self.assertNotIn("volumeClaimTemplates", self.manifest("StatefulSet")["spec"])
        self.assertEqual(self.manifest("ResourceQuota")["spec"]["hard"], {"pods": "1M"})
        default = {"storageclass.kubernetes.io/is-default-class": "true"}
        subprocess.run(["kubectl", "apply", "-f", "-"], check=True, text=True, input=json.dumps(
            {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "none",
             "metadata": {"name": "disks", "annotations": default}}))
        self.helm("install", "stored", values, is_open=False)
        self.assertIn("volumeClaimTemplates", self.manifest("StatefulSet")["spec"])
        self.helm("upgrade", "nodes", values, "--set=everyNode.zones={eu-1a,EU_1b}", is_open=False)

    def test_releases(self):
        """The cases share one API server, whose start takes long."""
        self.a_fresh_install_stays_closed_and_keeps_its_password()
        self.an_old_release_stays_open_until_it_is_closed()
        self.a_release_that_loses_its_password_is_closed()
        self.applied_manifests_keep_their_password()
        self.the_api_server_accepts_a_member_on_every_node()


if __name__ == "__main__":
    lib.main(needs_namespace=True)
