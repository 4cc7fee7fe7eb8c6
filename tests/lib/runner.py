"""The entry point of every test file.

    HS_FEW=1     runs only the tests marked @few, which is CTest's share of a slow file
    HS_CHOSEN=1  runs only the tests marked @every_version, which CI runs with every server version
"""
import ast
import concurrent.futures
import inspect
import os
import subprocess
import sys
import typing
import unittest

from lib import namespaces

Test = typing.TypeVar("Test", bound=typing.Callable[..., None])
FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
NO_TEST = "FAILED: no test has run"
MARK = next((mark for variable, mark in (("HS_FEW", "few"), ("HS_CHOSEN", "every_version"))
             if os.environ.get(variable) == "1"), None)
FEW = MARK == "few"


def few(test: Test) -> Test:
    setattr(test, "few", True)
    return test


def every_version(test: Test) -> Test:
    setattr(test, "every_version", True)
    return test


class Loader(unittest.TestLoader):
    def getTestCaseNames(self, case: type) -> typing.List[str]:
        return [name for name in super().getTestCaseNames(case)
                if MARK is None or hasattr(getattr(case, name), MARK)]


class Result(unittest.TextTestResult):
    """A case may have a method describe_nodes(error), which is called while its nodes run."""

    def addFailure(self, test: unittest.TestCase, err: typing.Any) -> None:
        super().addFailure(test, err)
        self._describe(test, err[1])

    def addError(self, test: unittest.TestCase, err: typing.Any) -> None:
        super().addError(test, err)
        self._describe(test, err[1])

    def _describe(self, test: unittest.TestCase, error: BaseException) -> None:
        if hasattr(test, "describe_nodes"):
            self.stream.writeln(test.describe_nodes(error))


def refuse_unreachable_tests() -> None:
    """Each `def test...` of the file must be a plain method of a case that exists by now."""
    module = sys.modules["__main__"]
    methods = [inspect.unwrap(method) for case in vars(module).values()
               if isinstance(case, type) and issubclass(case, unittest.TestCase)
               for base in case.__mro__ for method in vars(base).values()
               if inspect.isfunction(method)]
    reached = {(m.__name__, m.__code__.co_firstlineno) for m in methods
               if not inspect.isgeneratorfunction(m)}
    for node in ast.walk(ast.parse(inspect.getsource(module))):
        if isinstance(node, FUNCTIONS) and node.name.startswith("test"):
            first_line = min(part.lineno for part in (node, *node.decorator_list))
            if isinstance(node, ast.AsyncFunctionDef) or (node.name, first_line) not in reached:
                sys.exit(f"FAILED: {module.__file__}:{node.lineno}: {node.name} would never run. "
                         "A test is a plain method with a unique name, in a case above lib.main().")


def run_apart(count: int, prefix: typing.List[str]) -> typing.NoReturn:
    """Starts the file once for each test, `count` at a time."""
    def run(name: str) -> int:
        done = subprocess.run([*prefix, sys.executable, sys.argv[0], name], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
        sys.stderr.write(done.stdout)
        return done.returncode

    names = [test.id().removeprefix("__main__.")
             for case in Loader().loadTestsFromModule(sys.modules["__main__"]) for test in case]
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        statuses = list(pool.map(run, names))
    sys.exit(any(statuses) if names else NO_TEST)


def main(needs_namespace: bool = False, side_by_side: int = 1) -> typing.NoReturn:
    """Runs the file's tests in a network namespace of their own.

    Where namespaces are denied, the tests run on the host's loopback and rely on free_port(). A
    file with fixed ports, hosts, firewall rules or mounts passes `needs_namespace`, and is then
    skipped. The program starts again in the namespace, so setup belongs in setUpModule().

    With `side_by_side`, that many tests run at once, each in its own process and namespace.
    """
    if needs_namespace:
        namespaces.alone()
    else:
        namespaces.try_alone(as_root=False)
    refuse_unreachable_tests()
    if side_by_side > 1 and len(sys.argv) == 1:
        run_apart(side_by_side, namespaces.own_network(as_root=needs_namespace) or [])
    runner = unittest.TextTestRunner(verbosity=2, resultclass=Result)
    result = unittest.main("__main__", testRunner=runner, testLoader=Loader(), exit=False).result
    if not result.testsRun and not result.skipped and MARK != "every_version":
        sys.exit(NO_TEST)
    if result.expectedFailures:
        sys.exit("FAILED: an expected failure hides a test's result; declare a skip instead")
    sys.exit(not result.wasSuccessful())
