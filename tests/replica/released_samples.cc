// Members are set by name, and those of one type have different values. So if two members or two enumerators change
// their places, the bytes of some sample change.
#include "tests/replica/released_samples.h"

#include "runtime/shared_store/queries/queries.h"
#include "runtime/shared_store/replica/disk/state.h"
#include "runtime/shared_store/replica/host/messages.h"

namespace m31::tests {
namespace {

namespace shared = runtime::replication;
namespace queries = shared::queries;
using data::Datum;

class ReleasedSamples {
 public:
  std::vector<ReleasedSample> all() && {
    add_changes_of_records();
    add_changes_of_spaces();
    add_changes_of_files();
    add_queries();
    add_results();
    add_enumerations();
    add_messages();
    return std::move(samples_);
  }

 private:
  template <class T>
  void add(const std::string& name, const T& value) {
    samples_.push_back({name, codec::encode(value), [](std::string_view bytes) {
                          const auto decoded = codec::decode<T>(bytes);
                          return decoded ? std::optional(codec::encode(*decoded)) : std::nullopt;
                        }});
  }
  template <class T>
  void add_result(const std::string& name, const T& value) {
    add("result/" + name, store::Result<T>(value));
  }
  void add_change(const std::string& name, const store::Change& change) { add("change/" + name, change); }
  void add_query(const std::string& name, const queries::Query& query) { add("query/" + name, query); }
  void add_question(const std::string& name, const shared::Question& question) {
    add("request/" + name, shared::Request{.attempt = 2, .generation = 3, .question = question});
  }
  void add_peer_message(const std::string& name, const shared::PeerMessage::Body& body) {
    add("peer/" + name, shared::PeerMessage{.body = body});
  }
  void add_changes_of_records();
  void add_changes_of_spaces();
  void add_changes_of_files();
  void add_queries();
  void add_results();
  void add_enumerations();
  void add_messages();

  std::vector<ReleasedSample> samples_;
  const types::Type* const int_ = types::basic(types::TypeKind::int_);
  const types::Type* const string_ = types::basic(types::TypeKind::string);
  const Datum key_ = Datum::of_text("k"), boxed_ = Datum::of_box(int_, Datum::of_int(-7));
  const store::Attribute attribute_{.name = "n",
                                    .type = int_,
                                    .queryable = false,
                                    .fallback = Datum::of_int(2),
                                    .merges_by_adding = true,
                                    .number = 3,
                                    .former_names = {"m"}};
  const store::Space space_{.id = 4,
                            .name = "s",
                            .key = {.name = "k", .type = string_},
                            .attributes = {attribute_},
                            .options = {.partitions = 5, .failures = 6, .versioning = true, .keep_ns = 7},
                            .dropped = {"d"}};
  const store::GivenOptions given_{.partitions = 2, .failures = 3, .versioning = true, .strict = false, .keep_ns = 4};
  const store::Command command_{.space = 2,
                                .key = key_,
                                .changes = {{.attribute = 3, .operation = store::Operation::add, .operand = boxed_}},
                                .if_version = 4,
                                .if_stamp = 5};
  const store::View view_{.branch = "b", .at = 9, .may_be_stale = true};
  const std::vector<store::Condition> conditions_{
      {.attribute = "n", .value = Datum::of_int(-3), .comparison = store::Comparison::greater}};
  const store::Subject subject_{.path = "/a", .space = 2, .key = key_};
  const std::vector<store::Label> labels_{{.name = "l", .value = boxed_}};
  const store::FileRecord file_{.version = 2,
                                .stamp = 3,
                                .size_bytes = 4,
                                .hash = {'h'},
                                .upload = {'u'},
                                .labels = {{"path", "/a"}},
                                .provenance = {.origin = "o", .session_high = 5, .session_low = 6, .fibril = 7}};
  const store::Error error_{.code = store::ErrorCode::conflict, .message = "e"};
  const store::Redundancy redundancy_{.copies = 3, .failures_tolerated = 2, .advice = "a"};
};

void ReleasedSamples::add_changes_of_records() {
  const std::vector<store::Batch> batches{
      {.token = {.incarnation_high = 2, .incarnation_low = 3, .fibril = 4, .epoch = 5, .sequence = 6, .hash = 7},
       .commands = {command_,
                    {.key = Datum::of_int(-1), .replace = true},
                    {.key = Datum::of_float(0.5), .deletes = true},
                    {.key = Datum::of_bool(true), .only_checks = true},
                    {.key = Datum::of_items({key_, Datum()}), .forgets_labels = true},
                    {.key = key_, .if_version = 8},
                    {.key = key_, .if_stamp = 9}},
       .wants_last = true,
       .branch = "b"}};
  add_change("Writes", store::Writes{.batches = batches});
  add_change("RetireSessions", store::RetireSessions{.sessions = {{.high = 2, .low = 3}}, .tokens_max = 4});
  add_change("AddTag", store::AddTag{.name = "t"});
  add_change("RemoveTag", store::RemoveTag{.name = "t"});
  add_change("AddBranch", store::AddBranch{.name = "b"});
  add_change("DropBranch", store::DropBranch{.name = "b"});
  add_change("MergeBranch", store::MergeBranch{.name = "b", .preferred = store::Side::trunk});
  add_change("Watch", store::Watch{.space = 2});
  add_change("Sweep", store::Sweep{});
  add_change("SetLabels", store::SetLabels{.subject = subject_, .labels = labels_});
  add_change("RemoveLabel", store::RemoveLabel{.subject = subject_, .name = "l"});
}

void ReleasedSamples::add_changes_of_spaces() {
  add_change("AddSpace", store::AddSpace{.space = space_, .options = given_});
  add_change("AlterSpace", store::AlterSpace{.name = "s",
                                             .add = {attribute_},
                                             .rename = {{"from", "to"}},
                                             .drop = {"d"},
                                             .fallbacks = labels_,
                                             .adding = std::vector<std::string>{"n"},
                                             .options = given_});
  add_change("SetDefaults", store::SetDefaults{.options = given_});
  add_change("Upgrade", store::Upgrade{});
}

void ReleasedSamples::add_changes_of_files() {
  const std::vector<store::Chunk> chunks{{.key = "k", .bytes = "b"}};
  const std::vector<std::string> names{"/a"};
  add_change("PutChunks", store::PutChunks{.chunks = chunks});
  add_change("BeginUpload", store::BeginUpload{.upload = {'u'}, .part = 2});
  add_change("PutFile", store::PutFile{.record = file_, .labels = labels_});
  add_change("RemoveFiles", store::RemoveFiles{.paths = names});
  add_change("DropUploads", store::DropUploads{.notes = names});
}

void ReleasedSamples::add_queries() {
  add_query("Defaults", queries::Defaults{});
  add_query("ExistingSpace", queries::ExistingSpace{.space = space_, .options = given_});
  add_query("Repeated", queries::Repeated{.change = store::AddBranch{.name = "b"}});
  add_query("Get", queries::Get{.space = 2, .key = key_, .view = view_});
  add_query("Search", queries::Search{.space = 2, .conditions = conditions_, .records_max = 3, .view = view_});
  add_query("Page", queries::Page{.space = 2, .conditions = conditions_, .position = "p", .view = view_});
  add_query("Count", queries::Count{.space = 2, .conditions = conditions_, .view = view_});
  add_query("Explain", queries::Explain{
                           .space = 2, .conditions = conditions_, .reading = store::Reading::in_pages, .view = view_});
  add_query("History", queries::History{.space = 2, .key = key_, .position = "p", .view = view_});
  add_query("Tags", queries::Tags{});
  add_query("Branches", queries::Branches{});
  add_query("StampAt", queries::StampAt{.time_ns = -2});
  add_query("WatchFrom", queries::WatchFrom{.space = 2, .since = 3});
  add_query("Changes", queries::Changes{.space = 2, .conditions = conditions_, .position = "p"});
  add_query("Labels", queries::Labels{.subject = subject_});
  add_query("Labeled", queries::Labeled{.conditions = conditions_});
  add_query("Unindexed", queries::Unindexed{.space = 2});
  add_query("Spaces", queries::Spaces{});
  add_query("Redundancy", queries::Redundancy{});
  add_query("FindFile", queries::FindFile{.path = "/a"});
  add_query("ListFiles", queries::ListFiles{.prefix = "/"});
  add_query("Preview", queries::Preview{.space = 2, .key = key_, .commands = {command_}, .view = view_});
  add_query("ReadFile", queries::ReadFile{.file = file_, .at = 2, .size_bytes = 3});
}

void ReleasedSamples::add_results() {
  const types::Type* const type = space_.record_type();
  const auto row = [&](std::int64_t n) { return Datum::of_items({key_, Datum::of_int(n)}); };
  const auto box = [&](std::int64_t n) { return Datum::of_box(int_, Datum::of_int(n)); };
  const store::Record record{.value = row(2), .version = 3, .stamp = 4, .type = type};
  store::Records records{.type = type, .count = 1};
  data::encode(type, row(2), records.bodies);
  add("result/Error", store::Result<bool>(std::unexpected(error_)));
  add_result("SpaceOptions", store::SpaceOptions{.partitions = 2, .failures = 3, .strict = true, .keep_ns = 4});
  add_result("Spaces", std::vector{space_});
  add_result("Record", std::optional(record));
  add_result("Page", store::Page{.records = records, .next = "n"});
  add_result("Preview", store::Preview{.record = record, .stamp_read = 5, .refusal = error_});
  add_result("Versions", store::Versions{.type = type,
                                         .versions = {{.version = 2, .stamp = 3, .record = row(4), .before = row(5)}},
                                         .next = "n"});
  add_result("Marks", std::vector{store::Mark{.name = "t", .stamp = 2}});
  add_result("Labels", labels_);
  add_result("Subjects", std::vector{subject_});
  add_result("Redundancy", redundancy_);
  add_result("Files", std::vector{file_});
  const store::MergeConflict conflict{
      .space = "s", .attribute = "n", .key = box(2), .base = box(3), .trunk = box(4), .branch = box(5)};
  add_result("Outcome", store::Outcome{.batches = {store::BatchResult{.applied_before = true, .last = record},
                                                   std::unexpected(error_)},
                                       .number = 6,
                                       .conflicts = {conflict}});
}

void ReleasedSamples::add_enumerations() {
  using Code = store::ErrorCode;
  add("enum/ErrorCode", std::vector{Code::cannot_open,
                                    Code::not_writable,
                                    Code::full,
                                    Code::no_memory,
                                    Code::io,
                                    Code::damaged,
                                    Code::newer_format,
                                    Code::no_space,
                                    Code::different_space,
                                    Code::bad_record,
                                    Code::conflict,
                                    Code::network_file_system,
                                    Code::too_large,
                                    Code::stale,
                                    Code::outdated,
                                    Code::denied,
                                    Code::not_found,
                                    Code::older_format,
                                    Code::unavailable,
                                    Code::unknown_outcome});
  using Sign = store::Comparison;
  add("enum/Comparison", std::vector{Sign::equal, Sign::less, Sign::less_equal, Sign::greater, Sign::greater_equal});
  add("enum/Operation", std::vector{store::Operation::assign, store::Operation::add});
  add("enum/Reading", std::vector{store::Reading::at_once, store::Reading::in_pages});
  add("enum/Side", std::vector{store::Side::neither, store::Side::trunk, store::Side::branch});
  using shared::Rights, shared::Consistency;
  add("enum/Rights", std::vector{Rights::none, Rights::read, Rights::write, Rights::administer});
  add("enum/Consistency", std::vector{Consistency::linearizable, Consistency::preferred, Consistency::local});
  using From = shared::BeginGeneration::From;
  add("enum/From", std::vector{From::nothing, From::upload, From::own_log});
  using Status = shared::Response::Status;
  add("enum/Status", std::vector{Status::done, Status::failed, Status::working, Status::not_taken, Status::in_doubt,
                                 Status::no_store, Status::unknown_client, Status::other_generation});
}

void ReleasedSamples::add_messages() {
  add_question("OpenClient", shared::OpenClient{});
  add_question("Write", shared::Write{.client = 4, .number = 5, .level = 6, .changes = "c"});
  add_question("Read", shared::Read{.consistency = shared::Consistency::local, .queries = {"q"}});
  add_question("AwaitCommit", shared::AwaitCommit{.after = 4});
  add_question("Grant", shared::Grant{.key = "k", .name = "n", .rights = shared::Rights::write});
  add_question("BeginCopy", shared::BeginCopy{});
  add_question("FetchCopy", shared::FetchCopy{.id = 4, .at = 5});
  add_question("Describe", shared::Describe{});
  add_question("UploadBackup", shared::UploadBackup{.at = 4, .bytes = "b"});
  add("answer/CopyInfo", shared::CopyInfo{.id = 2, .size_bytes = 3});
  const shared::Addressee to{.generation = 2, .id = 3};
  add_peer_message("RaftMessage", shared::RaftMessage{.to = to, .bytes = "b"});
  add_peer_message(
      "SnapshotPiece",
      shared::SnapshotPiece{.to = to, .from = 4, .term = 5, .transfer = 6, .at = 7, .size_bytes = 8, .bytes = "b"});
  add_peer_message("PieceTaken", shared::PieceTaken{.transfer = 2, .end = 3});
  add_peer_message("PassedRequest", shared::PassedRequest{.ticket = 2, .caller = {.guests = {"g"}}});
  add("log/LogHead", shared::LogHead{.id = 2,
                                     .generation = 3,
                                     .hard = {.term = 4, .vote = 5, .commit = 6},
                                     .base_index = 7,
                                     .base_term = 8,
                                     .last_index = 9,
                                     .last_term = 10});
}

}  // namespace

std::vector<ReleasedSample> released_samples() { return ReleasedSamples().all(); }

}  // namespace m31::tests
