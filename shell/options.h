// The command line of m31sh. Pure: argv in, Options or a usage message out.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

namespace m31::shell {

enum class Form { automatic, tsv, csv, json, m31 };   // how the last value is printed

struct Options {
  enum class Input { prompt, code, file, standard_input } input = Input::prompt;
  std::string code;                             // of -c
  std::string file;                             // script
  std::vector<std::string> arguments;           // behind the script or --
  bool interactive = false;                     // -i: the prompt after code or file
  bool no_config = false;
  Form form = Form::automatic;
  std::string dump;                             // stage, or empty
  std::vector<std::string> trace;
  unsigned processors = 0;
  std::size_t fibrils_max = 0;                  // 0: the default
  std::size_t memory_bytes_max = 0;             // likewise
  std::string connect, place, fetch, slurm_options;   // as they were written
  std::string store, consistency;
  std::string spans;                            // This is the file of --spans, or empty.
  std::optional<std::string> attach;            // the name of a session at an agent; empty: it ends with the shell
  bool is_durable = false;
  bool has_dry_tasks = false;
  int python_socket = -1;                       // These two are set by the Python package (python_client.h).
  bool has_python_tables = false;
  std::vector<std::string> warnings;            // about the command line, for standard error
};

struct Usage {
  std::string text;
  int exit_code = 2;                            // 0 for -h and -V: text goes to stdout
};

std::expected<Options, Usage> parse_options(int argc, const char* const* argv);

}  // namespace m31::shell
