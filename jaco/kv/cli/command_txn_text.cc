#include "jaco/kv/cli/command_txn_text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/kv/cli/command_lease.h"
#include "jaco/kv/cli/command_range.h"
#include "jaco/kv/cli/command_txn_words.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::Compare;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

using Names = std::vector<std::string>;
using Words = std::vector<TxnWord>;

absl::Status Wrong(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed, why);
}

// Returns the value of `word`. @FILE is expanded only if it is unquoted.
absl::StatusOr<std::string> ValueOf(const TxnWord& word,
                                    ReadTxnValue read_value) {
  if (word.quoted) return word.text;
  auto value = read_value(word.text);
  if (!absl::IsNotFound(value.status())) return value;
  return MakeError(ErrorCode::kNotFound,
                   absl::StrCat(value.status().message(),
                                "; put it in quotes to use it as text"));
}

absl::Status SetNumber(const std::string& word, Compare* compare) {
  int64_t number = 0;
  if (compare->target() == Compare::LEASE) {
    const auto lease = ParseLease(word);
    if (!lease.ok()) return lease.status();
    compare->set_lease(*lease);
    return absl::OkStatus();
  }
  if (!absl::SimpleAtoi(word, &number)) {
    return Wrong(absl::StrCat("\"", word, "\" is not a number"));
  }
  if (compare->target() == Compare::VERSION) compare->set_version(number);
  if (compare->target() == Compare::CREATE) {
    compare->set_create_revision(number);
  }
  if (compare->target() == Compare::MOD) compare->set_mod_revision(number);
  return absl::OkStatus();
}

absl::Status SetTarget(const std::string& word, Compare* compare) {
  const std::pair<absl::string_view, Compare::CompareTarget> targets[] = {
      {"value", Compare::VALUE},     {"val", Compare::VALUE},
      {"create", Compare::CREATE},   {"c", Compare::CREATE},
      {"mod", Compare::MOD},         {"m", Compare::MOD},
      {"version", Compare::VERSION}, {"ver", Compare::VERSION},
      {"lease", Compare::LEASE}};
  for (const auto& [name, target] : targets) {
    if (name != word) continue;
    compare->set_target(target);
    return absl::OkStatus();
  }
  return Wrong(absl::StrCat(
      "\"", word, "\" is not one of value, create, mod, version and lease"));
}

absl::Status AddCompare(absl::string_view line, ReadTxnValue read_value,
                        TxnRequest* txn) {
  auto words = SplitTxnLine(line, "()=!<>");
  if (!words.ok()) return words.status();
  // Join "!" and "=" into one operator.
  if (words->size() == 7 && (*words)[4].text == "!" &&
      (*words)[5].text == "=") {
    words->erase(words->begin() + 5);
  }
  if (words->size() != 6 || (*words)[1].text != "(" ||
      (*words)[3].text != ")") {
    return Wrong("a condition has the form value(\"KEY\") = \"VALUE\"");
  }
  Compare& compare = *txn->add_compare();
  if (absl::Status target = SetTarget((*words)[0].text, &compare);
      !target.ok()) {
    return target;
  }
  compare.set_key((*words)[2].text);
  const std::string& result = (*words)[4].text;
  if (result == "=") compare.set_result(Compare::EQUAL);
  if (result == "!") compare.set_result(Compare::NOT_EQUAL);
  if (result == "<") compare.set_result(Compare::LESS);
  if (result == ">") compare.set_result(Compare::GREATER);
  if (compare.target() != Compare::VALUE) {
    return SetNumber((*words)[5].text, &compare);
  }
  auto value = ValueOf((*words)[5], read_value);
  if (!value.ok()) return value.status();
  compare.set_value(*std::move(value));
  return absl::OkStatus();
}

// Removes the options from a line's words, leaving the keys and values. An
// option's value follows "=" or is the next word.
class Options {
 public:
  // `with_value` and `flags` are the allowed option names, including the
  // dashes.
  static absl::StatusOr<Options> Take(Words* words, const Names& with_value,
                                      const Names& flags) {
    Options options;
    Words rest = {words->front()};
    for (size_t i = 1; i < words->size(); ++i) {
      const TxnWord& word = (*words)[i];
      if (!word.IsOption()) {
        rest.push_back(word);
        continue;
      }
      const std::string name = word.text.substr(0, word.text.find('='));
      const bool is_whole = name.size() == word.text.size();
      if (IsIn(with_value, name) && (!is_whole || i + 1 < words->size())) {
        options.given_[name] =
            is_whole ? (*words)[++i].text : word.text.substr(name.size() + 1);
      } else if (IsIn(flags, name) && is_whole) {
        options.given_[name];
      } else {
        return Wrong(absl::StrCat(
            "\"", word.text, "\" is not a valid option here; ",
            words->front().text, " takes ", absl::StrJoin(with_value, ", "),
            absl::StrJoin(flags, ", "),
            ". Put text that looks like an option in quotes"));
      }
    }
    *words = std::move(rest);
    return options;
  }

  bool Has(const std::string& name) const { return given_.contains(name); }
  // Returns the option's value, or an empty string if it was not given.
  std::string Value(const std::string& name) const {
    const auto found = given_.find(name);
    return found == given_.end() ? "" : found->second;
  }

 private:
  static bool IsIn(const Names& names, const std::string& name) {
    return std::find(names.begin(), names.end(), name) != names.end();
  }

  std::map<std::string, std::string> given_;
};

absl::StatusOr<KeyRange> RangeIn(Words words) {
  const auto options = Options::Take(&words, {}, {"--prefix", "--from-key"});
  if (!options.ok()) return options.status();
  if (words.size() != 2 && words.size() != 3) {
    return Wrong(absl::StrCat(words[0].text, " takes a key"));
  }
  return KeyRange{.key = words[1].text,
                  .end = words.size() == 3 ? words[2].text : "",
                  .prefix = options->Has("--prefix"),
                  .from_key = options->Has("--from-key")};
}

absl::Status SetPut(Words words, ReadTxnValue read_value,
                    etcdserverpb::PutRequest* put) {
  const auto options = Options::Take(&words, {"--lease"}, {});
  if (!options.ok()) return options.status();
  if (words.size() != 3) return Wrong("put takes a key and a value");
  const auto lease = ParseLease(options->Value("--lease"));
  if (!lease.ok()) return lease.status();
  auto value = ValueOf(words[2], read_value);
  if (!value.ok()) return value.status();
  put->set_lease(*lease);
  put->set_key(words[1].text);
  put->set_value(*std::move(value));
  return absl::OkStatus();
}

absl::Status SetRequest(absl::string_view line, ReadTxnValue read_value,
                        RequestOp* request) {
  const auto words = SplitTxnLine(line, "");
  if (!words.ok()) return words.status();
  const std::string& name = words->front().text;
  if (name == "put") {
    return SetPut(*words, read_value, request->mutable_request_put());
  }
  const bool is_get = name == "get";
  if (!is_get && name != "del") {
    return Wrong(absl::StrCat("\"", name, "\" is not one of put, get and del"));
  }
  const auto range = RangeIn(*words);
  if (!range.ok()) return range.status();
  return is_get ? SetRange(*range, request->mutable_request_range())
                : SetRange(*range, request->mutable_request_delete_range());
}

// Tracks the current section by counting empty lines.
class Parts {
 public:
  void OnEmptyLine() { ++empty_; }
  // Returns the section of a non-empty line: 0 for conditions, 1 for the
  // success branch and 2 for the failure branch.
  absl::StatusOr<int> OnLine() {
    if (empty_ > 1) {
      return Wrong(
          "this line follows more than one empty line, so it would run when a "
          "condition does not hold. If that is intended, put a get in the "
          "empty section");
    }
    part_ += std::exchange(empty_, 0);
    if (part_ > 2) return Wrong("a transaction has at most three sections");
    return part_;
  }

 private:
  int part_ = 0;
  int empty_ = 0;  // empty lines since the last non-empty line
};

}  // namespace

absl::StatusOr<TxnRequest> ReadTxn(absl::string_view text,
                                   ReadTxnValue read_value) {
  TxnRequest txn;
  Parts parts;
  int number = 0;
  for (const absl::string_view whole : absl::StrSplit(text, '\n')) {
    ++number;
    const absl::string_view line = absl::StripAsciiWhitespace(whole);
    if (line.empty()) {
      parts.OnEmptyLine();
      continue;
    }
    const auto part = parts.OnLine();
    absl::Status status = part.status();
    if (status.ok()) {
      status = *part == 0 ? AddCompare(line, read_value, &txn)
                          : SetRequest(line, read_value,
                                       *part == 1 ? txn.add_success()
                                                  : txn.add_failure());
    }
    if (!status.ok()) {
      return MakeError(CodeOf(status),
                       absl::StrCat("line ", number, ": ", status.message()));
    }
  }
  if (txn.compare().empty() && txn.success().empty()) {
    return Wrong("the transaction is empty");
  }
  return txn;
}

}  // namespace jaco::cmd
