"""The M31 code that jupyter_kernel_test runs; see conformance_test.py."""
import unittest

import jupyter_kernel_test


class Samples(jupyter_kernel_test.KernelTests):
    kernel_name = "m31"
    language_name = "m31"
    file_extension = ".m31"
    code_hello_world = 'print("hello, world")'
    code_stderr = 'eprint("careful")'
    completion_samples = [{"text": "uppe", "matches": {"upper"}}]
    complete_code_samples = ["1", "x = [1, 2]", "fn f(x):\n  x\n"]
    incomplete_code_samples = ["fn f(x):", "x = [1,"]
    invalid_code_samples = ["1 + )"]
    code_page_something = "map?"
    code_generate_error = "[1][9]"
    code_execute_result = [{"code": "6*7", "result": "42"},
                           {"code": "[1] + [2]", "result": "[1, 2]"}]
    code_display_data = [
        {"code": 'view(html("<b>a</b>"))', "mime": "text/html"},
        {"code": 'view(bar(["a": 1]))', "mime": "image/svg+xml"}]
    code_history_pattern = "6?7"
    supported_history_operations = ("tail", "range", "search")
    code_inspect_sample = "upper"
    code_clear_output = "clear()"


if __name__ == "__main__":
    unittest.main()
