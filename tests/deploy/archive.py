#!/usr/bin/python3
"""The binary archive HS_ARCHIVE runs where nothing else is installed. Needs root.

HS_GLIBC is a root with only glibc 2.34, and gets this machine's OpenSSL. HS_DEBIAN is a minimal
Debian 13. The tests change neither directory."""
import http.server
import os
import pathlib
import shutil
import ssl
import subprocess
import threading

import lib

ARCHIVE = pathlib.Path(os.environ["HS_ARCHIVE"])
VERSION = (lib.BUILD / "version.txt").read_text().strip()
PROGRAMS = "hearsayd", "hearsayctl", "hearsay-bench", "hearsay-sim", "hearsay-decode"
TREE = "opt/two words"


def run(*command, **options):
    done = subprocess.run(list(map(str, command)), text=True, check=False, timeout=120,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)
    assert done.returncode == 0, f"{command} exits with {done.returncode}: {done.stdout}"
    return done.stdout


def unpack(directory):
    directory.mkdir(parents=True, exist_ok=True)
    run("tar", "-xzf", ARCHIVE, "-C", directory, "--strip-components=1")
    return directory


class Contents(lib.Case):
    def test_the_checksum_units_examples_and_man_pages(self):
        run("sha256sum", "--check", f"{ARCHIVE}.sha256", cwd=ARCHIVE.parent)
        self.assertEqual(ARCHIVE.name, f"hearsay-{VERSION}-linux-{os.uname().machine}.tar.gz")
        tree = unpack(self.directory())
        self.assertIn("ExecStart=/usr/local/bin/hearsayd /etc/hearsay/%i.conf",
                      (tree / "lib/systemd/system/hearsayd@.service").read_text())
        for name in "man/man8/hearsayd.8.gz", "doc/hearsay/examples/fleet.conf":
            self.assertTrue((tree / "share" / name).is_file(), name)
        for name in "internals", "CONTRIBUTING.md":
            self.assertFalse((tree / "share/doc/hearsay" / name).exists(), name)

    def test_every_library_has_a_version_and_a_licence(self):
        tree = unpack(self.directory())
        notices = tree / "share/doc/hearsay/bundled"
        rows = [line.split() for line in (notices / "versions.txt").read_text().splitlines()
                if not line.startswith("#")]
        self.assertCountEqual([row[0] for row in rows], os.listdir(tree / "lib/hearsay"))
        for library, package, source in rows:
            self.assertNotRegex(library, r"^lib(c|ssl|crypto|resolv)\.")
            self.assertRegex(source, r".=\d")
            self.assertIn("opyright", (notices / f"{package}.copyright").read_text())
        self.assertTrue((notices / "common-licenses/LGPL-2.1").is_file())

    def test_a_symbol_of_glibc_2_35_fails_the_build(self):
        tree = self.directory()
        (tree / "bin").mkdir()
        run("cc", "-xc", "-", "-o", tree / "bin/new",
            input="int epoll_pwait2(void); int main(void) { return epoll_pwait2(); }")
        with self.assertRaisesRegex(AssertionError, "bin/new needs GLIBC_2.35.*epoll_pwait2"):
            run(lib.ROOT / "deploy/bundle.sh", tree)


class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(204)
        self.end_headers()


class Roots(lib.Case):
    def mount(self, target, *options):
        target.mkdir(exist_ok=True)
        run("mount", *options, target)
        self.addCleanup(run, "umount", "--lazy", target)

    def put(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).unlink(missing_ok=True)
        (self.root / name).write_text(text)

    def make_root(self, base):
        """The archive is in a path with a space, and the programs run through symbolic links."""
        lib.own_mounts()
        layers = self.directory()
        self.mount(layers, "-t", "tmpfs", "layers")
        for name in "upper", "work":
            (layers / name).mkdir()
        self.root = layers / "root"
        self.mount(self.root, "-t", "overlay", "root", "-o",
                   f"lowerdir={base},upperdir={layers}/upper,workdir={layers}/work")
        self.mount(self.root / "proc", "-t", "proc", "proc")
        unpack(self.root / TREE)
        (self.root / "links").mkdir()
        for program in PROGRAMS:
            (self.root / "links" / program).symlink_to(f"/{TREE}/bin/{program}")
        self.put("etc/hosts", "127.0.0.1 localhost site.test\n")
        self.put("etc/resolv.conf", "nameserver 127.0.0.1\n")
        self.put("etc/nsswitch.conf", "hosts: files dns\n")

    def make_glibc_root(self):
        self.make_root(os.environ["HS_GLIBC"])
        for name in "libssl.so.3", "libcrypto.so.3":
            shutil.copy(run("cc", f"-print-file-name={name}").strip(), self.root / "lib64")
        self.assertIn("version 2.34", run("chroot", self.root, "/lib64/libc.so.6"))

    def inside(self, program, *words):
        return ["env", "-i", "LD_BIND_NOW=1", shutil.which("chroot"), self.root,
                f"/links/{program}", *words]

    def serve_https(self):
        """Returns the URL, and the certificate of the server's own authority."""
        authority = lib.certs.Authority(self.directory() / "ca")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*authority.sign("site.test"))
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Healthy))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"https://site.test:{server.server_port}/", authority.crt.read_text()

    def start(self, port, *options):
        node = self.keep(lib.Server("hearsayd", port=port))
        (self.root / str(port)).mkdir()
        node.args = self.inside("hearsayd", *options, "--port", port, "--dir", f"/{port}")
        node.start()

    def run_fleet(self, bundle):
        (trusted, certificate), (untrusted, _) = self.serve_https(), self.serve_https()
        self.put(bundle, certificate)
        self.put("fleet.key", run(*self.inside("hearsayctl", "keygen")))
        (self.root / "fleet.key").chmod(0o600)
        member = (f"/{TREE}/share/doc/hearsay/examples/fleet.conf", "--join", "site.test:7001",
                  "--cluster-key-file", "/fleet.key")
        self.start(7001, *member, "--dns-port", 53)
        self.start(7002, *member, "--service", "web", 8002, trusted)
        self.start(7003, *member, "--service", "web", 8003, untrusted)

        def listed():
            return subprocess.run(self.inside("hearsayctl", "-p", "7001", "services", "web"),
                                  capture_output=True, text=True, check=False).stdout
        lib.wait_until(lambda: "passing" in listed() and "certificate" in listed(), 60, listed)
        answer = run("dig", "@127.0.0.1", "+short", "web.service.hearsay", "SRV")
        self.assertEqual([line.split()[2] for line in answer.splitlines()], ["8002"])

    def run_tools(self):
        for program in PROGRAMS:
            self.assertEqual(run(*self.inside(program, "--version")).split()[1], VERSION)
        # The root's resolver asks the fleet for the target's address.
        run(*self.inside("hearsay-bench", "--target", "web.service.hearsay:7002", "--mode",
                         "broadcast", "--warmup", "200ms", "--duration", "1s"))
        self.start(7004)
        run(*self.inside("hearsay-bench", "--target", "localhost:7004", "--mode", "flood",
                         "--peers", 100, "--warmup", "200ms", "--duration", "1s"))

    def test_glibc_2_34_with_the_certificates_of_rhel_and_amazon_linux(self):
        self.make_glibc_root()
        self.run_fleet("etc/pki/tls/certs/ca-bundle.crt")
        self.run_tools()

    def test_glibc_2_34_with_the_certificates_of_fedora(self):
        self.make_glibc_root()
        self.run_fleet("etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem")

    def test_glibc_2_34_with_the_certificates_of_suse(self):
        self.make_glibc_root()
        self.run_fleet("etc/ssl/ca-bundle.pem")

    def test_debian_13(self):
        self.make_root(os.environ["HS_DEBIAN"])
        self.assertRegex((self.root / "etc/debian_version").read_text(), r"^13\.")
        self.run_fleet("etc/ssl/certs/ca-certificates.crt")
        self.run_tools()


if __name__ == "__main__":
    lib.alone()
    lib.main()
