#include "jaco/cmd/sim/exec/node_line.h"

#include <algorithm>
#include <boost/json.hpp>
#include <initializer_list>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"

namespace jaco::sim {
namespace {

// The largest integer that every JSON library represents exactly.
constexpr int64_t kJsonIntegerMax = (int64_t{1} << 53) - 1;
constexpr int64_t kTimerMicrosMax = int64_t{365} * 24 * 3600 * 1'000'000;
constexpr size_t kFileNameBytesMax = 255;
constexpr size_t kLineDepthMax = 256;

using Keywords = std::initializer_list<absl::string_view>;

// Returns null if `line` is not JSON.
boost::json::value ParseLineJson(absl::string_view line) {
  boost::json::error_code error;
  boost::json::parse_options options;
  options.max_depth = kLineDepthMax;
  return boost::json::parse({line.data(), line.size()}, error, {}, options);
}

// Returns 3 for "n3" if `prefix` is "n". Returns 0 if `id` has another form.
uint64_t NumberOfId(absl::string_view id, absl::string_view prefix) {
  uint64_t number = 0;
  const bool valid = absl::ConsumePrefix(&id, prefix) &&
                     absl::SimpleAtoi(id, &number) &&
                     id == absl::StrCat(number);
  return valid ? number : 0;
}

// A named JSON value, which may be missing or null. If the value has the wrong
// type, an accessor stores the first error and returns an empty result.
class LineField {
 public:
  LineField(const boost::json::value* value, absl::string_view name,
            absl::Status& status)
      : value_(value), name_(name), status_(&status) {}

  absl::string_view name() const { return name_; }
  bool present() const { return value_ != nullptr && !value_->is_null(); }

  bool Require(bool valid, absl::string_view expected) const {
    if (valid || !status_->ok()) return valid;
    *status_ = absl::InvalidArgumentError(
        absl::StrCat("\"", Excerpt(name_), "\" must be ", expected));
    return false;
  }

  LineField operator[](const char* key) const {
    const bool valid = Require(present() && value_->is_object(), "an object");
    return {valid ? value_->get_object().if_contains(key) : nullptr, key,
            *status_};
  }

  std::string String() const {
    if (!Require(present() && value_->is_string(), "a string")) return "";
    return {value_->get_string().data(), value_->get_string().size()};
  }

  absl::string_view OneOf(Keywords keywords) const {
    const auto* found = std::find(keywords.begin(), keywords.end(), String());
    if (found != keywords.end()) return *found;
    Require(false, absl::StrCat("one of ", absl::StrJoin(keywords, ", ")));
    return "";
  }

  int64_t Integer(int64_t min = -kJsonIntegerMax,
                  int64_t max = kJsonIntegerMax) const {
    const int64_t* number = present() ? value_->if_int64() : nullptr;
    if (number != nullptr && *number >= min && *number <= max) return *number;
    Require(number != nullptr, "an integer");
    Require(false, absl::StrCat("in the range ", min, " to ", max));
    return 0;
  }

  uint64_t Unsigned(int64_t max = kJsonIntegerMax) const {
    return static_cast<uint64_t>(Integer(0, max));
  }
  uint64_t UnsignedOrZero() const { return present() ? Unsigned() : 0; }

  bool Flag() const {
    return present() && Require(value_->is_bool(), "true or false") &&
           value_->get_bool();
  }

  uint64_t Digest() const {
    return present() ? StableDigest(boost::json::serialize(*value_)) : 0;
  }

  std::vector<LineField> Elements() const {
    std::vector<LineField> fields;
    if (!present() || !Require(value_->is_array(), "an array")) return fields;
    for (const auto& element : value_->get_array()) {
      fields.emplace_back(&element, name_, *status_);
    }
    return fields;
  }

  std::pair<LineField, LineField> Pair() const {
    const std::vector<LineField> fields = Elements();
    if (!Require(fields.size() == 2, "an array of pairs")) {
      return {*this, *this};
    }
    return {fields[0], fields[1]};
  }

  std::vector<LineField> Members() const {
    std::vector<LineField> fields;
    if (!present() || !Require(value_->is_object(), "an object")) return fields;
    for (const auto& member : value_->get_object()) {
      const absl::string_view key(member.key().data(), member.key().size());
      fields.emplace_back(&member.value(), key, *status_);
    }
    return fields;
  }

 private:
  const boost::json::value* value_;
  absl::string_view name_;
  absl::Status* status_;
};

CustomOption ParseOptionDeclaration(const LineField& field) {
  CustomOption option{.name = std::string(field.name())};
  if (field["min"].present()) option.min = field["min"].Integer();
  if (field["max"].present()) option.max = field["max"].Integer();
  option.default_value =
      field["default"].present() ? field["default"].Integer() : option.min;
  for (const LineField& choice : field["choices"].Elements()) {
    option.choices.push_back(choice.Integer());
  }
  return option;
}

NodeDescription ParseHelloOk(const LineField& body) {
  NodeDescription node;
  for (const LineField& name : body["workloads"].Elements()) {
    node.workloads.emplace(name.OneOf({"register", "kv", "log"}));
  }
  body["workloads"].Require(!node.workloads.empty(),
                            "an array with register, kv or log");
  for (const LineField& name : body["features"].Elements()) {
    node.features.emplace(
        name.OneOf({"reset", "membership", "corruption", "streams"}));
  }
  for (const LineField& option : body["options"].Members()) {
    node.options.push_back(ParseOptionDeclaration(option));
  }
  return node;
}

RaftStateLine ParseRaftState(const LineField& body) {
  RaftStateLine line;
  line.role = body["role"].OneOf({"follower", "candidate", "leader"});
  line.state = {.leader = line.role == "leader",
                .term = body["term"].Unsigned(),
                .commit = body["commit"].UnsignedOrZero(),
                .applied = body["applied"].UnsignedOrZero(),
                .snapshot_index = body["snapshot_index"].UnsignedOrZero(),
                .voters = body["voters"].UnsignedOrZero()};
  if (const LineField vote = body["vote"]; vote.present()) {
    line.state.vote = NumberOfId(vote.String(), "n");
    vote.Require(line.state.vote != 0, "a node ID");
  }
  for (const LineField& entry : body["entries"].Elements()) {
    const auto [term, contents] = entry.Pair();
    line.entries.push_back({term.Unsigned(), contents.Digest()});
  }
  if (body["log_from"].present() || !line.entries.empty()) {
    line.state.changed_from =
        static_cast<uint64_t>(body["log_from"].Integer(1));
  }
  return line;
}

NodeLine::Body ParseForSimulator(const LineField& body) {
  const absl::string_view type =
      body["type"].OneOf({"done", "raft_state", "set_timer", "cancel_timer",
                          "abort", "hello_ok", "init_ok"});
  if (type == "raft_state") return ParseRaftState(body);
  if (type == "set_timer") {
    return TimerLine{
        body["name"].String(),
        Microseconds(body["after_us"].Integer(0, kTimerMicrosMax))};
  }
  if (type == "cancel_timer") return TimerLine{body["name"].String(), {}};
  if (type == "abort") return DoneLine{body["text"].String()};
  if (type == "hello_ok") return ParseHelloOk(body);
  if (type == "init_ok") return InitOkLine();
  return DoneLine();
}

std::string ParseFileName(const LineField& field) {
  std::string name = field.String();
  const bool plain = std::all_of(name.begin(), name.end(), [](char c) {
    return c != '/' && absl::ascii_isgraph(static_cast<unsigned char>(c));
  });
  field.Require(plain && !name.empty() && name != "." && name != ".." &&
                    name.size() <= kFileNameBytesMax,
                "a file name of 1 to 255 ASCII characters without / or spaces");
  return name;
}

DiskLine ParseForDisk(const LineField& body) {
  const absl::string_view type =
      body["type"].OneOf({"read", "write", "append", "truncate", "fsync",
                          "rename", "remove", "list", "fsync_dir"});
  DiskLine line{.type = std::string(type),
                .async = body["async"].Flag(),
                .sync = body["fsync"].Flag(),
                .size = kNodeFileBytesMax};
  if (body["msg_id"].present()) line.msg_id = body["msg_id"].Integer();
  if (type == "list" || type == "fsync_dir") return line;
  line.path = ParseFileName(body["path"]);
  if (type == "rename") line.to = ParseFileName(body["to"]);
  if (body["offset"].present()) {
    line.offset = body["offset"].Unsigned(kNodeFileBytesMax);
  }
  if (type == "truncate" || body["size"].present()) {
    line.size = body["size"].Unsigned(kNodeFileBytesMax);
  }
  if (type == "write" || type == "append") {
    const LineField data = body["data"];
    data.Require(absl::Base64Unescape(data.String(), &line.data), "base64");
  }
  return line;
}

ReplyLine ParseForClient(uint64_t client, const LineField& body) {
  ReplyLine line{.client = client,
                 .in_reply_to = body["in_reply_to"].Integer(),
                 .type = body["type"].String()};
  if (line.type == "error") {
    line.error = body["code"].Integer();
    if (body["text"].present()) line.text = body["text"].String();
  } else if (line.type == "read_ok" && body["value"].present()) {
    line.value = body["value"].Integer();
  } else if (line.type == "send_ok") {
    line.offset = body["offset"].Integer(0);
  } else if (line.type == "poll_ok") {
    for (const LineField& log : body["msgs"].Members()) {
      ReplyLine::Records& records = line.msgs[std::string(log.name())];
      for (const LineField& record : log.Elements()) {
        const auto [first, second] = record.Pair();
        const int64_t offset = first.Integer(0);
        records.emplace_back(offset, second.Integer());
      }
    }
  }
  return line;
}

NodeLine::Body ParseLineBody(const LineField& message) {
  const std::string dest = message["dest"].String();
  const LineField body = message["body"];
  if (dest == "sim") return ParseForSimulator(body);
  if (dest == "disk") return ParseForDisk(body);
  if (const uint64_t client = NumberOfId(dest, "c"); client != 0) {
    return ParseForClient(client, body);
  }
  const uint64_t node = NumberOfId(dest, "n");
  message["dest"].Require(node != 0, "sim, disk, a node ID or a client ID");
  body.Require(body.present(), "an object");
  return PeerLine{.node = node};
}

}  // namespace

absl::StatusOr<NodeLine> ParseNodeLine(absl::string_view line) {
  boost::json::value json = ParseLineJson(line);
  if (!json.is_object()) {
    return absl::InvalidArgumentError(
        "it is not a JSON object (log messages belong on stderr)");
  }
  absl::Status status;
  const LineField message(&json, "message", status);
  NodeLine result{.body = ParseLineBody(message)};
  if (message["src"].present()) result.src = message["src"].String();
  auto* const peer = std::get_if<PeerLine>(&result.body);
  if (peer != nullptr && NumberOfId(result.src.value_or(""), "c") != 0) {
    json.get_object().erase("now_us");
    json.get_object().erase("wall_us");
    peer->forwarded_request = boost::json::serialize(json);
    result.src.reset();
  }
  for (const LineField& field : message.Members()) {
    const absl::string_view name = field.name();
    field.Require(name == "dest" || name == "body" || name == "id" ||
                      (name == "src" && field.present()),
                  "omitted or inside \"body\"");
  }
  if (const auto* node = std::get_if<NodeDescription>(&result.body)) {
    status.Update(CheckCustomDeclarations(node->options));
  }
  if (!status.ok()) return status;
  return result;
}

std::string DescribeNodeLine(absl::string_view line) {
  const boost::json::value json = ParseLineJson(line);
  const boost::json::value* body =
      json.is_object() ? json.get_object().if_contains("body") : nullptr;
  if (body == nullptr || !body->is_object()) return Excerpt(line);
  std::string type = "message";
  std::string fields;
  for (const auto& member : body->get_object()) {
    if (member.key() == "type" && member.value().is_string()) {
      type = member.value().get_string().c_str();
    } else {
      absl::StrAppend(&fields, " ", member.key_c_str(), "=",
                      Excerpt(boost::json::serialize(member.value()), 40));
    }
  }
  return Excerpt(type + fields);
}

std::string Excerpt(absl::string_view text, size_t bytes_max) {
  std::string result;
  while (!text.empty() && result.size() < bytes_max) {
    absl::string_view rest = text;
    const auto first = static_cast<unsigned char>(text.front());
    if (absl::ascii_iscntrl(first) || !TakeUtf8(&rest).has_value()) {
      result += absl::ascii_isspace(first) ? ' ' : '?';
      text.remove_prefix(1);
    } else {
      result.append(text.data(), text.size() - rest.size());
      text = rest;
    }
  }
  return text.empty() ? result : result + "...";
}

// FNV-1a.
uint64_t StableDigest(absl::string_view bytes) {
  uint64_t hash = 0xcbf29ce484222325u;
  for (const char c : bytes) {
    hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3u;
  }
  return hash;
}

}  // namespace jaco::sim
