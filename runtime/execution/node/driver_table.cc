#include "runtime/execution/node/driver_table.h"

#include "runtime/base/processes/beside.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/objects/object_driver.h"
#include "runtime/drivers/python/python_driver.h"
#include "runtime/drivers/store/fs.h"
#include "runtime/drivers/store/stored_driver.h"
#include "runtime/drivers/tasks/task_driver.h"
#include "runtime/execution/node/node.h"
#include "runtime/drivers/publish/net_driver.h"
#include "runtime/execution/services/service_driver.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

std::unique_ptr<Driver> make_driver(std::string_view name, Node& node) {
  if (name == "http") return make_http_driver(node.io(), node.options(), node.parsers());
  if (name == "objects") return std::make_unique<ObjectDriver>(node.io(), node.options(), node.parsers());
  if (name == "jam") return make_jam_driver(node.io(), node.parsers());
  if (name == "fs") return std::make_unique<FsDriver>(node.store_source(), node.traces("store"), node.scheduler().cores());
  if (name == "stored") return std::make_unique<StoredDriver>(node.io(), node.store_source());
  if (name == "service") {
    auto routes = std::make_unique<replication::Routes>(node.first_agent(), node.constellation());
    auto local = node.options().uses_shared_store ? nullptr : node.store_source();
    return services::make_service_driver(node.io(), std::make_unique<services::Registry>(std::move(local), std::move(routes)));
  }
  if (name == "host") return make_host_driver(node.io());
  if (name == "copy") return make_copy_driver(node.io());
  if (name == "stdin") return make_ask_driver(node.io());
  const auto end_for_time = [&node](Sandbox& sandbox) {
    node.scheduler().end_sandbox(sandbox, ErrorKind::limit_exceeded, sandbox.describe(Resource::time));
  };
  if (name == "sh") return make_sh_driver(node.io(), beside_executable("m31-jail"), end_for_time);
  if (name == "task") return make_task_driver(node.io(), beside_executable("m31-jail"), end_for_time);
  if (name == "python") return make_python_driver(node.io(), beside_executable("m31-jail"), end_for_time);
  if (name == "net") return std::make_unique<publish::NetDriver>(node.io(), node.options().is_durable, [&node](Sandbox& sandbox) {
    node.scheduler().end_sandbox(sandbox, ErrorKind::killed, "the client has left");
  });
  return nullptr;
}

}  // namespace m31::runtime
