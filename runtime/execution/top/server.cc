#include "runtime/execution/top/server.h"

#include <sys/epoll.h>

#include <cstdlib>
#include <map>

#include "kernel/data/codec.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/execution/top/answers.h"
#include "runtime/execution/top/sockets.h"

namespace m31::runtime::top {
namespace {

constexpr std::size_t viewers_max = 32;
constexpr std::chrono::milliseconds answer_within{1500}, check_socket_every{5000};

}  // namespace

// It lives on the I/O thread. Handlers only hold weak references to it, so it ends with the Server.
class Server::Viewers : public std::enable_shared_from_this<Viewers> {
 public:
  Viewers(IoThread& io, std::shared_ptr<SessionGate> gate, std::string session_name, Listener listener)
      : io_(io), gate_(std::move(gate)), session_name_(std::move(session_name)), listener_(std::move(listener)) {}
  Viewers(const Viewers&) = delete;
  ~Viewers() {
    io_.loop().unwatch(listener_.socket.get());
    ::unlink(listener_.path.c_str());
  }

  void listen() {
    io_.loop().watch(listener_.socket.get(), EPOLLIN, [this](std::uint32_t) { accept(); });
    if (!session_name_.empty()) after(check_socket_every, [](Viewers& self) { self.keep_socket(); });
  }

 private:
  struct Viewer {
    std::unique_ptr<FrameStream> stream;
    std::uint64_t question = 0;  // It is 0 unless an answer is due.
  };

  void after(std::chrono::milliseconds delay, std::function<void(Viewers&)> task) {
    io_.loop().add_timer(deadline_after(delay), [weak = weak_from_this(), task = std::move(task)] {
      if (const auto self = weak.lock()) task(*self);
    });
  }

  // A named session outlives logins, and the folder of sockets is emptied at the last logout.
  void keep_socket() {
    if (::access(listener_.path.c_str(), F_OK) != 0)
      if (auto again = listen_for_viewers(session_name_)) {
        io_.loop().unwatch(listener_.socket.get());
        listener_ = std::move(*again);
      }
    listen();
  }

  void accept() {
    Fd connection(::accept4(listener_.socket.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (!connection.is_open() && (errno == EMFILE || errno == ENFILE)) {
      // The listener stays readable, so watching it now would spin.
      io_.loop().unwatch(listener_.socket.get());
      return after(answer_within, [](Viewers& self) {
        self.io_.loop().watch(self.listener_.socket.get(), EPOLLIN, [&self](std::uint32_t) { self.accept(); });
      });
    }
    if (!connection.is_open() || !is_from_this_user(connection) || viewers_.size() >= viewers_max) return;
    const std::uint64_t id = ++last_number_;
    viewers_[id].stream =
        std::make_unique<FrameStream>(io_.loop(), std::move(connection), Fd(), request_bytes_max,
                                      FrameStream::Handlers{[this, id](std::string_view frame) { take(id, frame); },
                                                            [this, id](const std::string&) { viewers_.erase(id); }});
  }

  // A viewer asks one question at a time, and reads the answer before it asks again.
  void take(std::uint64_t id, std::string_view frame) {
    Viewer& viewer = viewers_.at(id);
    const std::optional<Request> request = codec::decode<Request>(frame);
    if (!request || viewer.question != 0 || viewer.stream->unsent_bytes() > 0) return void(viewers_.erase(id));
    const std::uint64_t question = viewer.question = ++last_number_;
    after(answer_within, [id, question, request = *request](Viewers& self) {
      if (self.awaits(id, question)) self.send(id, page_without_fibrils(*self.gate_, request));
    });
    answer(*gate_, *request, [&io = io_, weak = weak_from_this(), id, question](Page page) {
      io.post([weak, id, question, page = std::move(page)] {
        if (const auto self = weak.lock(); self && self->awaits(id, question)) self->send(id, page);
      });
    });
  }

  bool awaits(std::uint64_t id, std::uint64_t question) const {
    const auto viewer = viewers_.find(id);
    return viewer != viewers_.end() && viewer->second.question == question;
  }

  void send(std::uint64_t id, const Page& page) {
    Viewer& viewer = viewers_.at(id);
    viewer.question = 0;
    viewer.stream->send(codec::encode(page));
  }

  IoThread& io_;
  const std::shared_ptr<SessionGate> gate_;
  const std::string session_name_;
  Listener listener_;
  std::map<std::uint64_t, Viewer> viewers_;
  std::uint64_t last_number_ = 0;
};

std::unique_ptr<Server> Server::open(IoThread& io, std::shared_ptr<SessionGate> gate, std::string session_name) {
  if (const char* const setting = std::getenv("M31_TOP"); setting && std::string_view(setting) == "off") return nullptr;
  auto listener = listen_for_viewers(session_name);
  if (!listener) return nullptr;
  const std::string path = listener->path;
  try {
    // The thread has to run before Viewers exist, because they need its loop when they are destroyed.
    io.post([] {});
  } catch (const std::system_error&) {
    ::unlink(path.c_str());
    return nullptr;
  }
  auto viewers = std::make_shared<Viewers>(io, std::move(gate), std::move(session_name), std::move(*listener));
  io.post([viewers] { viewers->listen(); });
  return std::unique_ptr<Server>(new Server(io, std::move(viewers)));
}

Server::~Server() {
  io_.post([viewers = std::move(viewers_)] {});
}

}  // namespace m31::runtime::top
