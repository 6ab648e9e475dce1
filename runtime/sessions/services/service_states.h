// ServiceStates: the state of each service after its last answer, in a form that later builds can read. The service's
// fibril has the state too, but only its own build can restore a fibril. A state outlives that fibril, until the
// service is stopped or replaced.
//
// Thread: the one that drives the processor.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/vm/fibril.h"
#include "runtime/sessions/durable/rows.h"
#include "runtime/sessions/services/service_starts.h"
#include "runtime/sessions/services/terms.h"

namespace m31::runtime::services {

// This is a stored format.
struct ServiceState {
  enum class Form : std::uint8_t {
    none,   // The service has no state.
    plain,  // The bytes are those of encode_value.
    lost,   // The bytes explain why there is no value.
    last = lost
  };
  // It only copies the argument, because many answers may share one checkpoint, and encoding is much slower.
  void set(vm::HostCall& call, std::size_t argument);
  void encode_copy();
  std::string advice() const;  // Returns how to start the service again.

  std::string name;
  std::uint64_t fibril = 0;
  std::uint64_t successor = 0;  // This fibril is taking the state over, or it is 0.
  std::uint64_t limit_ns = 0;   // This is the option `limit`, or 0.
  Form form = Form::none;
  const types::Type* type = nullptr;
  std::string bytes;
  std::shared_ptr<vm::Message> copy;  // If it is set, it has yet to be turned into the bytes.
  auto fields() { return std::tie(name, fibril, successor, limit_ns, form, type, bytes); }
};

class ServiceStates {
 public:
  const ServiceState* find(const std::string& name) const;
  void put(ServiceState state);
  void remove(const std::string& name);
  // Returns a list of the state, which is empty if there is none. Fails if it is lost, or has another type.
  Reply read(const std::string& name, const types::Type* type);

  bool reserve(const std::string& name, std::uint64_t successor);  // Returns false if it has another successor.
  std::optional<std::string> release(std::uint64_t successor);     // Returns the name that it had reserved.
  void release_all_without_row(const Rows& rows);

  void write_changes(Rows& rows);
  // Each of the running services can then be found.
  void restore(const Rows& rows, const std::vector<Terms>& running, const CellsByGeneration& cells);

 private:
  std::map<std::string, ServiceState> states_;
  std::set<std::string> changed_;
};

}  // namespace m31::runtime::services
