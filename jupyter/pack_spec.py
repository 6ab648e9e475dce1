"""Writes the files of share/jupyter as C++: pack_spec.py FOLDER OUT.cc (kernelspec.cc declares what it defines)."""
import os
import sys


def main(folder, out):
    names = sorted(os.path.relpath(os.path.join(parent, name), folder) for parent, _, files in os.walk(folder) for name in files)
    lines = ["#include <span>", "#include <string_view>", "", "namespace m31::jupyter {", "struct SpecFile {", "  std::string_view name, bytes;", "};"]
    rows = []
    for number, name in enumerate(names):
        with open(os.path.join(folder, name), "rb") as file:
            data = file.read()
        lines.append(f"static constexpr unsigned char file_{number}[] = {{{','.join(map(str, data))}}};")
        rows.append(f'    {{"{name}", {{reinterpret_cast<const char*>(file_{number}), sizeof file_{number}}}}},')
    if rows:
        lines += ["static const SpecFile files[] = {", *rows, "};"]
    lines += ["std::span<const SpecFile> spec_files() { return " + ("files" if rows else "{}") + "; }", "}  // namespace m31::jupyter", ""]
    text = "\n".join(lines)
    if not os.path.exists(out) or open(out, encoding="ascii").read() != text:
        os.makedirs(os.path.dirname(out), exist_ok=True)
        with open(out, "w", encoding="ascii") as file:
            file.write(text)


main(*sys.argv[1:])
