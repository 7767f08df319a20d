#include "small_raft.h"

#include <algorithm>
#include <cstring>

#include "absl/strings/str_cat.h"

namespace small_raft {
namespace {

using jaco::env::File;
using jaco::env::FileSystem;
using jaco::env::Lane;
using jaco::env::OpenMode;

// A message is a list of numbers. The first two are the kind and the sender's
// term, and the rest depend on the kind.
enum Kind : uint64_t {
  kVoteRequest,  // Last index and its term.
  kVote,         // 1 if granted.
  // Previous index, its term, commit index, then each entry's term and value.
  kEntries,
  // 1 on success, then the highest index that the two logs may share.
  kAppended,
};
// The maximum number of entries in one message.
constexpr uint64_t kEntriesMax = 64;
constexpr size_t kRecordBytes = 4 * sizeof(uint64_t);

std::string ToBytes(const std::vector<uint64_t>& words) {
  std::string bytes(words.size() * sizeof(uint64_t), '\0');
  std::memcpy(bytes.data(), words.data(), bytes.size());
  return bytes;
}

std::vector<uint64_t> ToWords(absl::string_view bytes) {
  std::vector<uint64_t> words(bytes.size() / sizeof(uint64_t));
  std::memcpy(words.data(), bytes.data(), words.size() * sizeof(uint64_t));
  return words;
}

uint64_t Checksum(const std::array<uint64_t, 3>& record) {
  uint64_t sum = 1;
  for (const uint64_t word : record) sum = jaco::Mix64(sum ^ word);
  return sum;
}

}  // namespace

// ---- Persistence.

// The journal file. Only disk jobs access it, and they run one at a time on one
// lane. The exception is the records that `Recover` passes to the server.
struct SmallRaft::Journal {
  std::unique_ptr<File> file;
  uint64_t size = 0;
  std::vector<Record> recovered;

  // Reads the journal of the previous run and copies it to a new file. The copy
  // is needed because after a failed sync, later syncs guarantee nothing about
  // the old file. Data after the first torn record was never acknowledged and
  // is dropped.
  absl::Status Open(FileSystem& files, const std::string& directory,
                    bool trusts_old_file) {
    const std::string path = directory + "/journal";
    const auto text = Read(files, path);
    if (!text.ok()) return text.status();
    for (; size + kRecordBytes <= text->size(); size += kRecordBytes) {
      const auto words =
          ToWords(absl::string_view(*text).substr(size, kRecordBytes));
      const Record record = {words[0], words[1], words[2]};
      if (words[3] != Checksum(record)) break;
      recovered.push_back(record);
    }
    if (trusts_old_file && size > 0) {
      auto old = files.Open(path, OpenMode::kReadWrite);
      if (!old.ok()) return old.status();
      file = *std::move(old);
      const absl::Status cut = file->Truncate(size);
      return cut.ok() ? file->Sync() : cut;
    }
    auto opened = files.Open(path + ".new", OpenMode::kCreateTruncate);
    if (!opened.ok()) return opened.status();
    file = *std::move(opened);
    absl::Status status = file->WriteAt(0, text->substr(0, size));
    if (status.ok()) status = file->Sync();
    if (status.ok()) status = files.Rename(path + ".new", path);
    return status.ok() ? files.SyncDirectory(directory) : status;
  }

  // Returns the file's contents, or an empty string if it does not exist.
  static absl::StatusOr<std::string> Read(FileSystem& files,
                                          const std::string& path) {
    const auto old = files.Open(path, OpenMode::kRead);
    if (absl::IsNotFound(old.status())) return "";
    if (!old.ok()) return old.status();
    const auto bytes = (*old)->Size();
    if (!bytes.ok()) return bytes.status();
    std::string text(*bytes, '\0');
    const auto read = (*old)->ReadAt(0, text.size(), text.data());
    return read.ok() ? absl::StatusOr<std::string>(text) : read.status();
  }

  absl::Status Add(const std::vector<Record>& records) {
    if (records.empty()) return absl::OkStatus();
    std::vector<uint64_t> words;
    for (const Record& record : records) {
      words.insert(words.end(), record.begin(), record.end());
      words.push_back(Checksum(record));
    }
    const std::string bytes = ToBytes(words);
    const absl::Status status = file->WriteAt(size, bytes);
    size += bytes.size();
    return status.ok() ? file->Sync() : status;
  }
};

SmallRaft::SmallRaft(const jaco::sim::ProcessContext& context,
                     const Mistakes& mistakes)
    : context_(context),
      mistakes_(mistakes),
      journal_(std::make_shared<Journal>()) {
  uint8_t seed[8];
  context.env.entropy->Fill(absl::MakeSpan(seed));
  prng_ = jaco::Prng(
      ToWords({reinterpret_cast<const char*>(seed), sizeof(seed)})[0]);
  Recover();
}

SmallRaft::~SmallRaft() { context_.env.network->Bind(nullptr); }

void SmallRaft::Recover() {
  context_.env.disk->Submit(
      Lane::kLog,
      [journal = journal_, directory = context_.data_dir,
       trusts = mistakes_.trusts_old_file](FileSystem& files) {
        return journal->Open(files, directory, trusts);
      },
      [this](const absl::Status& status) {
        if (!status.ok()) return context_.fail(status);
        OnRecovered(*journal_);
      });
}

void SmallRaft::OnRecovered(const Journal& journal) {
  for (const auto& [index, term, value] : journal.recovered) {
    if (index == 0) {
      term_ = term;
      vote_ = value;
    } else {
      log_.resize(index);
      log_.push_back({term, value});
    }
  }
  context_.env.network->Bind(this);
  WaitForLeader();
}

// Writes `records`. Calls `then` once they, all earlier records, and the
// current term and vote are on disk.
void SmallRaft::Write(std::vector<Record> records, std::function<void()> then) {
  if (const Record promise = {0, term_, vote_}; promise != promise_) {
    records.insert(records.begin(), promise);
    promise_ = promise;
  }
  context_.env.disk->Submit(
      Lane::kLog,
      [journal = journal_, records = std::move(records)](FileSystem&) {
        return journal->Add(records);
      },
      [this, then = std::move(then)](const absl::Status& status) {
        if (!status.ok()) return context_.fail(status);
        then();
      });
}

// ---- Elections.

void SmallRaft::WaitForLeader() {
  context_.env.loop->Cancel(timer_);
  const jaco::Duration timeout = context_.options.election_timeout;
  timer_ = context_.env.loop->After(prng_.Between(timeout, timeout * 2),
                                    [this] { BecomeCandidate(); });
}

void SmallRaft::SetTerm(uint64_t term) {
  term_ = term;
  vote_ = 0;
  role_ = Role::kFollower;
  for (auto& [index, done] : std::exchange(waiting_, {})) done(false);
}

void SmallRaft::BecomeCandidate() {
  SetTerm(term_ + 1);
  role_ = Role::kCandidate;
  vote_ = context_.self;
  votes_.clear();
  WaitForLeader();
  Write({}, [this, term = term_] {
    if (term_ != term || role_ != Role::kCandidate) return;
    OnVote(context_.self, {kVote, term_, 1});
    SendToAll({kVoteRequest, term_, last(), log_.back().term});
  });
}

void SmallRaft::OnVoteRequest(uint64_t from, const Message& request) {
  const uint64_t last_term = log_.back().term;
  const bool up_to_date = request[3] > last_term ||
                          (request[3] == last_term && request[2] >= last());
  const bool granted =
      request[1] == term_ && up_to_date && (vote_ == 0 || vote_ == from);
  if (granted) {
    vote_ = from;
    WaitForLeader();
  }
  const Message vote = {kVote, term_, granted ? 1u : 0u};
  if (mistakes_.votes_too_early) {
    Send(from, vote);
    return Write({}, [] {});
  }
  Write({}, [this, from, vote] { Send(from, vote); });
}

void SmallRaft::OnVote(uint64_t from, const Message& vote) {
  if (role_ != Role::kCandidate || vote[1] != term_ || vote[2] == 0) return;
  votes_.insert(from);
  if (IsMajority(votes_.size())) BecomeLeader();
}

void SmallRaft::BecomeLeader() {
  role_ = Role::kLeader;
  durable_ = 0;
  for (uint64_t i = 1; i <= context_.servers; ++i) {
    next_[i] = last() + 1;
    match_[i] = 0;
  }
  // A leader needs an entry of its own term to learn what is committed.
  Append(mistakes_.counts_old_entries ? std::vector<Entry>()
                                      : std::vector<Entry>{{term_, 0}});
  Heartbeat();
}

// ---- Replication.

void SmallRaft::Heartbeat() {
  if (role_ != Role::kLeader) return;
  for (uint64_t i = 1; i <= context_.servers; ++i) SendEntries(i);
  context_.env.loop->Cancel(timer_);
  timer_ = context_.env.loop->After(context_.options.heartbeat_interval,
                                    [this] { Heartbeat(); });
}

void SmallRaft::Propose(uint64_t value, Done done) {
  if (role_ != Role::kLeader) return done(false);
  waiting_[last() + 1] = std::move(done);
  Append({{term_, value}});
  for (uint64_t i = 1; i <= context_.servers; ++i) SendEntries(i);
}

void SmallRaft::Append(const std::vector<Entry>& entries) {
  std::vector<Record> records;
  for (const Entry& entry : entries) {
    log_.push_back(entry);
    records.push_back({last(), entry.term, entry.value});
  }
  Write(std::move(records), [this, term = term_, index = last()] {
    if (term_ != term || role_ != Role::kLeader) return;
    durable_ = index;
    AdvanceCommit();
  });
}

void SmallRaft::SendEntries(uint64_t to) {
  if (to == context_.self) return;
  const uint64_t previous = next_[to] - 1;
  Message request = {kEntries, term_, previous, log_[previous].term, commit_};
  const uint64_t end = std::min(last(), previous + kEntriesMax);
  for (uint64_t i = previous + 1; i <= end; ++i) {
    request.push_back(log_[i].term);
    request.push_back(log_[i].value);
  }
  Send(to, request);
}

void SmallRaft::OnEntries(uint64_t from, const Message& request) {
  const uint64_t previous = request[2];
  if (request[1] != term_) return Send(from, {kAppended, term_, 0, 0});
  role_ = Role::kFollower;
  WaitForLeader();
  if (previous > last() || log_[previous].term != request[3]) {
    const uint64_t shared = std::min(previous - 1, last());
    return Send(from, {kAppended, term_, 0, shared});
  }
  std::vector<Record> records;
  if (mistakes_.cuts_too_much) log_.resize(previous + 1);
  uint64_t index = previous;
  for (size_t i = 5; i + 1 < request.size(); i += 2) {
    ++index;
    if (index <= last() && log_[index].term == request[i]) continue;
    log_.resize(index);
    log_.push_back({request[i], request[i + 1]});
    records.push_back({index, request[i], request[i + 1]});
  }
  SetCommit(std::max(commit_, std::min(request[4], index)));
  // Write even if nothing is new, because existing entries may not be on disk
  // yet.
  Write(std::move(records), [this, from, index, term = term_] {
    Send(from, {kAppended, term, 1, index});
  });
}

void SmallRaft::OnAppended(uint64_t from, const Message& response) {
  if (role_ != Role::kLeader || response[1] != term_) return;
  const uint64_t index = response[3];
  if (response[2] == 0) {
    next_[from] = std::max(match_[from], std::min(next_[from] - 1, index)) + 1;
    return SendEntries(from);
  }
  if (index <= match_[from]) return;
  match_[from] = index;
  next_[from] = index + 1;
  AdvanceCommit();
  if (index < last()) SendEntries(from);
}

void SmallRaft::AdvanceCommit() {
  match_[context_.self] = durable_;
  std::vector<uint64_t> held;
  held.reserve(match_.size());
  for (const auto& [server, index] : match_) held.push_back(index);
  std::sort(held.begin(), held.end());
  // The highest index that a majority has.
  const uint64_t index = held[(held.size() - 1) / 2];
  if (index <= commit_) return;
  if (log_[index].term != term_ && !mistakes_.counts_old_entries) return;
  SetCommit(index);
}

void SmallRaft::SetCommit(uint64_t commit) {
  commit_ = commit;
  while (!waiting_.empty() && waiting_.begin()->first <= commit) {
    waiting_.extract(waiting_.begin()).mapped()(true);
  }
}

// ---- Networking.

void SmallRaft::Send(uint64_t to, const Message& message) const {
  context_.env.network->Send(
      {.id = to}, std::make_shared<const std::string>(ToBytes(message)));
}

void SmallRaft::SendToAll(const Message& message) {
  for (uint64_t i = 1; i <= context_.servers; ++i) {
    if (i != context_.self) Send(i, message);
  }
}

void SmallRaft::OnFrame(uint64_t from, absl::string_view frame) {
  const Message message = ToWords(frame);
  if (message[1] > term_) {
    SetTerm(message[1]);
    WaitForLeader();
  }
  switch (message[0]) {
    case kVoteRequest:
      return OnVoteRequest(from, message);
    case kVote:
      return OnVote(from, message);
    case kEntries:
      return OnEntries(from, message);
    default:
      return OnAppended(from, message);
  }
}

jaco::sim::Standing SmallRaft::standing() const {
  constexpr absl::string_view kNames[] = {"follower", "candidate", "leader"};
  return {.role = kNames[static_cast<int>(role_)],
          .term = term_,
          .last = last(),
          .durable = durable_,
          .commit = commit_,
          .applied = commit_};
}

}  // namespace small_raft
