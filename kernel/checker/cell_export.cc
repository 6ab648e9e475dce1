// The stored form of a cell of a durable session, with all that it was checked against.
//
//   saved  = 'p' cell | 'z' zstd(cell)          a short cell is not compressed
//   cell   = source n capability* n space* n (name source)* n (function type)* stream_value flags sandbox id [frame]
//   flags  = at_prompt + 2 * is_last + 4 * has_frame
//   frame  = n (variable type)*
//   source = name text                          of the cell; of its modules, in the order in which they need each other
//   space  = name key type n (attribute type)*  type: encode_type
//
// Texts are sized, numbers are varints.
#include "kernel/checker/cell_export.h"

#include "kernel/checker/module_loader.h"
#include "kernel/checker/program_state.h"
#include "kernel/data/compression.h"
#include "kernel/data/varint.h"

namespace m31::types {

using data::read_sized;
using data::read_varint;
using data::write_sized;
using data::write_varint;

namespace {

constexpr std::uint64_t items_max = 10'000;
constexpr char plain_mark = 'p', compressed_mark = 'z';
constexpr std::size_t compressed_bytes_min = 1024;
// No message to an agent is as large as this.
constexpr std::size_t cell_bytes_max = std::size_t{320} << 20;

std::string pack_cell(const std::string& cell) {
  return cell.size() < compressed_bytes_min ? plain_mark + cell : compressed_mark + data::compress(cell);
}

// Returns an empty string, which is not a valid cell, if `sent` is malformed.
std::string unpack_cell(std::string_view sent) {
  if (sent.starts_with(compressed_mark)) return data::decompress(sent.substr(1), cell_bytes_max).value_or("");
  return sent.starts_with(plain_mark) ? std::string(sent.substr(1)) : "";
}

void write_space(const SpaceShape& space, std::string& to) {
  write_sized(space.name, to);
  write_sized(space.key, to);
  write_sized(encode_type(space.key_type), to);
  write_varint(space.attributes.size(), to);
  for (std::size_t i = 0; i < space.attributes.size(); ++i) {
    write_sized(space.attributes[i], to);
    write_sized(encode_type(space.attribute_types[i]), to);
  }
  write_varint(space.aliases.size(), to);
  for (const auto& [former, present] : space.aliases) {
    write_sized(former, to);
    write_sized(present, to);
  }
}

void write_source(const syntax::Source& source, std::string& to) {
  write_sized(source.name(), to);
  write_sized(source.text(), to);
}

struct Reader {
  std::string_view rest;
  bool bad = false;

  std::string_view text() {
    std::string_view found;
    if (bad || !read_sized(rest, found)) bad = true;
    return bad ? std::string_view() : found;
  }
  std::uint64_t count(std::uint64_t most) {
    std::uint64_t found = 0;
    if (bad || !read_varint(rest, found) || found > most) bad = true;
    return bad ? 0 : found;
  }
  const Type* type() {
    std::string_view bytes = text();
    if (bad) return nullptr;
    auto decoded = decode_type(bytes);
    if (!decoded) bad = true;
    return decoded ? *decoded : nullptr;
  }
  syntax::SourcePtr source() {
    std::string name(text());
    return std::make_shared<const syntax::Source>(std::move(name), std::string(text()));
  }
  SpaceShape space() {
    SpaceShape shape;
    shape.name = text();
    shape.key = text();
    shape.key_type = type();
    for (std::uint64_t n = count(items_max); n > 0 && !bad; --n) {
      shape.attributes.emplace_back(text());
      shape.attribute_types.push_back(type());
    }
    for (std::uint64_t n = count(items_max); n > 0 && !bad; --n) {
      const std::string_view former = text();
      shape.aliases.emplace_back(former, text());
    }
    return shape;
  }
  UserModule module() {
    UserModule read{.name = std::string(text()), .source = source()};
    if (Library::is_standard(read.name))
      read.name.insert(0, ModuleLoader::file_prefix);  // Release 0.6.0 had no prefix for `duck` and `python`.
    const syntax::Parsed parsed = syntax::parse(read.source);
    bad = bad || !parsed.ok();
    read.tree = parsed.tree;
    return read;
  }
};

void write_typed_names(const std::vector<std::pair<std::string, const Type*>>& names, std::string& bytes) {
  write_varint(names.size(), bytes);
  for (const auto& [name, type] : names) {
    write_sized(name, bytes);
    write_sized(encode_type(type), bytes);
  }
}

void write_environment(const Environment& environment, std::span<const UserModule> modules, std::string& bytes) {
  write_varint(environment.capabilities.size(), bytes);
  for (const std::string& each : environment.capabilities) write_sized(each, bytes);
  write_varint(environment.spaces.size(), bytes);
  for (const SpaceShape& each : environment.spaces) write_space(each, bytes);
  write_varint(modules.size(), bytes);
  for (const UserModule& each : modules) {
    write_sized(each.name, bytes);
    write_source(*each.source, bytes);
  }
  write_typed_names(environment.functions, bytes);
  write_varint(static_cast<std::uint64_t>(environment.stream_value), bytes);
  write_varint(environment.at_prompt + 2 * environment.is_last + 4 * !environment.frame.empty(), bytes);
  write_sized(environment.sandbox, bytes);
  write_sized(environment.cell_id, bytes);
  if (!environment.frame.empty()) write_typed_names(environment.frame, bytes);
}

Environment read_environment(Reader& reader, std::vector<UserModule>& modules) {
  const auto repeat = [&](auto read_one) {
    for (std::uint64_t n = reader.count(items_max); n > 0 && !reader.bad; --n) read_one();
  };
  Environment environment;
  repeat([&] { environment.capabilities.emplace_back(reader.text()); });
  repeat([&] { environment.spaces.push_back(reader.space()); });
  repeat([&] { modules.push_back(reader.module()); });
  const auto read_typed_names = [&](auto& names) {
    repeat([&] {
      std::string name(reader.text());
      names.emplace_back(std::move(name), reader.type());
    });
  };
  read_typed_names(environment.functions);
  environment.stream_value = static_cast<StreamValue>(reader.count(static_cast<std::uint64_t>(StreamValue::last)));
  const std::uint64_t flags = reader.count(7);
  environment.at_prompt = (flags & 1) != 0;
  environment.is_last = (flags & 2) != 0;
  environment.sandbox = reader.text();
  environment.cell_id = reader.text();
  if ((flags & 4) != 0) read_typed_names(environment.frame);
  return environment;
}

}  // namespace

std::string encode_environment(const Environment& environment) {
  std::string bytes;
  write_environment(environment, {}, bytes);
  return bytes;
}

std::optional<Environment> decode_environment(std::string_view bytes) {
  Reader reader{bytes};
  std::vector<UserModule> modules;
  Environment environment = read_environment(reader, modules);
  if (reader.bad || !reader.rest.empty()) return std::nullopt;
  return environment;
}

std::string Program::export_last_cell() const {
  const Cell& cell = implementation_->last_cell;
  std::string bytes;
  write_source(*cell.source, bytes);
  write_environment(cell.environment, cell.modules, bytes);
  return pack_cell(bytes);
}

std::expected<Checked, std::string> Program::import_cell(std::string_view exported) {
  const std::string cell = unpack_cell(exported);
  Reader reader{cell};
  const syntax::SourcePtr source = reader.source();
  std::vector<UserModule> modules;
  Environment environment = read_environment(reader, modules);
  environment.is_stored = true;
  if (reader.bad || !reader.rest.empty()) return std::unexpected("the cell is malformed");
  Checked checked = implementation_->check(source, environment, std::move(modules));
  if (!checked.ok()) return std::unexpected("the cell does not type-check");
  return checked;
}

}  // namespace m31::types
