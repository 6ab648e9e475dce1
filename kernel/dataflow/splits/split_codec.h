// The bytes in which a flow, its splits and their outcomes travel between the owner and a mapper on an agent. The texts
// of a split are numbered from 0 on the way, so that the agent need not know of the others.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/data/folder_names.h"
#include "kernel/dataflow/splits/attempt.h"
#include "kernel/vm/mapper_proxies.h"

namespace m31::dataflow {

struct SentJob {
  std::string identity;  // This names the flow's function.
  std::string mapper;    // See Mapper::encode.
  std::vector<words::Stage> stages;
  bool gives_items = false, packs_parts = false;
  vm::FlowBudget::Limits limits;
  std::string program;  // See BlockProgram::encoded. If nothing else is set, the orders are plain blocks.
  std::vector<SentTable> tables;
  auto fields() { return std::tie(identity, mapper, stages, gives_items, packs_parts, limits, program, tables); }
};

// Returns the identities of the functions that an encoded SentJob needs.
std::vector<std::string> identities_in_job(std::string_view job);

// What a reader may ask about the source of a split.
struct SentTexts {
  std::vector<std::string> names;
  bool is_of_several = false, has_more = false;
  data::FolderKinds folder_kinds;
  auto fields() { return std::tie(names, is_of_several, has_more, folder_kinds); }
};

// Each function that decodes returns false, or null, if the bytes are malformed.
vm::MapperProxies::Order encode_attempt(const Attempt& attempt, const vm::ChunkSource& origin);
vm::MapperProxies::Order encode_resumption(const std::string& carry);  // It is decoded as an attempt with only that.
bool decode_attempt(std::string_view bytes, Attempt& attempt, SentTexts& texts);
std::string encode_outcome(const Attempt& attempt, const Outcome& outcome);
bool decode_outcome(std::string_view bytes, const Attempt& attempt, Outcome& outcome);

// A part travels as a global of an otherwise empty fibril, which keeps all that a value can hold, even closures.
// Throws LimitPassed if it holds a handle.
std::string encode_part(const FlowJob& job, const types::Type* type, vm::Slot part);
OwnedFibril decode_part(const FlowJob& job, std::string_view bytes, vm::MapperProxies& agents);
// Returns 0 if the part is not a value of this type.
vm::Slot copy_part(vm::Fibril& decoded, const types::Type* type, vm::Heap& to);

// This is a vm::FindCode whose context is a vm::MapperProxies.
const code::FnCode* find_code_of_agents(void* agents, std::string_view identity, std::uint64_t bytecode_hash);

// Reads what ReaderState::encode has written. Returns null if that is malformed.
words::SharedState decode_state(std::string_view bytes);

}  // namespace m31::dataflow
