#include "runtime/drivers/store/import_input.h"

#include <semaphore>

#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

class FileInput final : public ImportInput {
 public:
  FileInput(Fd file, std::string path) : file_(std::move(file)), path_(std::move(path)) {}

  std::expected<std::optional<std::size_t>, Failure> read(std::span<char> to) override {
    const ssize_t count = ::read(file_.get(), to.data(), to.size());
    if (count >= 0) return static_cast<std::size_t>(count);
    if (errno == EINTR) return std::nullopt;
    return std::unexpected(file_failure("read", path_, errno));
  }

 private:
  const Fd file_;
  const std::string path_;
};

class ObjectInput final : public ImportInput {
 public:
  explicit ObjectInput(std::shared_ptr<ChunkProducer> producer) : producer_(std::move(producer)) {}
  ~ObjectInput() override { producer_->abandon(); }
  ObjectInput(const ObjectInput&) = delete;

  std::expected<std::optional<std::size_t>, Failure> read(std::span<char> to) override {
    constexpr std::chrono::milliseconds longest_wait{20};
    if (is_waiting_ && !has_news_->try_acquire_for(longest_wait)) return std::nullopt;
    if (unread_.empty()) {
      const ChunkIntake::Next next = producer_->intake.next(
          chunk_, [this]() -> std::function<void()> { return [news = has_news_] { news->release(); }; });
      is_waiting_ = next == ChunkIntake::Next::wait;
      if (next == ChunkIntake::Next::failed)
        return std::unexpected(Failure{ErrorKind::io_error, std::string(producer_->intake.failure())});
      if (next == ChunkIntake::Next::ended) return 0;
      producer_->start();
      if (is_waiting_) return std::nullopt;
      unread_ = chunk_.view();
    }
    const std::size_t count = unread_.copy(to.data(), to.size());
    unread_.remove_prefix(count);
    return count > 0 ? std::optional(count) : std::nullopt;
  }

 private:
  const std::shared_ptr<ChunkProducer> producer_;
  const std::shared_ptr<std::counting_semaphore<>> has_news_ = std::make_shared<std::counting_semaphore<>>(0);
  data::Text chunk_;
  std::string_view unread_;
  bool is_waiting_ = false;
};

}  // namespace

auto ImportInput::of_file(const std::string& path, const FileStamp* stamp) -> Opened {
  const auto opened = open_to_read(path);
  if (!opened) return std::unexpected(opened.error());
  Fd file(opened->fd);
  if (opened->may_wait)
    return std::unexpected(
        Failure{ErrorKind::io_error, "cannot store " + path + ": it is not a regular file, and may never end", EINVAL});
  if (struct stat status{}; stamp && (::fstat(file.get(), &status) != 0 || FileStamp::of(status) != *stamp))
    return std::unexpected(Failure{ErrorKind::io_error, path + " is not the file that the shell has listed"});
  auto input = std::make_unique<FileInput>(std::move(file), path);
  input->size_bytes = opened->size_bytes;
  return input;
}

auto ImportInput::of_object(const OpenedFlow& objects, std::size_t number) -> Opened {
  auto input = std::make_unique<ObjectInput>(objects.producer->reopen({number, number + 1}));
  if (!objects.flow->sizes.empty()) input->size_bytes = objects.flow->sizes[number];
  return input;
}

}  // namespace m31::runtime
