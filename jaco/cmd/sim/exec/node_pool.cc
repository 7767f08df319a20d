#include "jaco/cmd/sim/exec/node_pool.h"

#include <variant>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

absl::StatusOr<std::unique_ptr<NodeProgram>> NodePool::Acquire() {
  std::erase_if(idle_, [](const auto& idle) { return idle->inherited(); });
  const bool fresh = idle_.empty();
  absl::StatusOr<std::unique_ptr<NodeProgram>> program;
  if (fresh) {
    program = NodeProgram::Start(command_);
    if (!program.ok()) return program;
  } else {
    program = std::move(idle_.back());
    idle_.pop_back();
  }
  const absl::string_view type = fresh ? "hello" : "reset";
  const absl::Status status = Prepare(**program, type);
  if (status.ok()) return program;
  return absl::Status(
      status.code(),
      absl::StrCat(status.message(), "; its input was: ", type,
                   fresh && absl::IsDeadlineExceeded(status)
                       ? ", which needs \"hello_ok\" and \"done\""
                       : ""));
}

void NodePool::Release(std::unique_ptr<NodeProgram> program) {
  if (description().features.contains("reset")) {
    idle_.push_back(std::move(program));
  }
}

absl::Status NodePool::Prepare(NodeProgram& program, absl::string_view type) {
  program.Send(absl::StrCat(
      R"({"src":"sim","dest":"n0","now_us":0,"wall_us":0,"body":{"type":")",
      type, R"(","msg_id":0,"version":)", kNodeProtocolVersion, "}}"));
  for (bool declared = type != "hello";; declared = true) {
    const auto text = program.ReadLine();
    if (!text.ok()) return text.status();
    const auto line = ParseNodeLine(*text);
    if (!line.ok()) return InvalidNodeLine(*text, line.status().message());
    if (declared) {
      // The trace must not depend on whether the process was reused.
      program.TakeStderr();
      const auto* done = std::get_if<DoneLine>(&line->body);
      if (done != nullptr && !done->abort.has_value()) return absl::OkStatus();
      return InvalidNodeLine(*text, "expected \"done\"");
    }
    const auto* node = std::get_if<NodeDescription>(&line->body);
    if (node == nullptr) return InvalidNodeLine(*text, "expected \"hello_ok\"");
    if (!description_.has_value()) description_ = *node;
  }
}

absl::Status InvalidNodeLine(absl::string_view line, absl::string_view why) {
  return absl::InvalidArgumentError(
      absl::StrCat("printed an invalid line: ", why, ": ", Excerpt(line)));
}

}  // namespace jaco::sim
