// Fuzzes what a server decodes from the clients and nodes of exec sessions.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/base/check.h"
#include "jaco/jobs/exec/exec_messages.h"
#include "jaco/jobs/exec/exec_spec.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace jobs = jaco::jobs;
  std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto words = jobs::DecodeExecCommand(text); words.ok()) {
    JACO_CHECK(!words->empty());
  }
  if (const auto frames = jobs::DecodeExecInput(text); frames.ok()) {
    for (const jobs::ExecFrame& frame : *frames) {
      // A client must not be able to change the command that was authorized.
      JACO_CHECK(frame.kind == jobs::ExecFrame::kStdin ||
                 frame.kind == jobs::ExecFrame::kCloseStdin ||
                 frame.kind == jobs::ExecFrame::kResize);
      std::string bytes = jobs::EncodeExecFrame(frame.kind, frame.data);
      const auto again = jobs::TakeExecFrame(&bytes);
      JACO_CHECK(again && again->data == frame.data && bytes.empty());
    }
  }
  if (jobs::ExecSpec spec, copy; spec.SetOption(text)) {
    for (const std::string& option : spec.Options())
      JACO_CHECK(copy.SetOption(option));
    JACO_CHECK(copy.Options() == spec.Options());
  }
  while (const auto frame = jobs::TakeExecFrame(&text))
    jobs::EncodeExecOutput(*frame);
  return 0;
}
