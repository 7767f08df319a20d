// Renders the templates and tokens of one task.

#ifndef JACO_AGENT_RUNNER_SPEC_TASK_RENDERER_H_
#define JACO_AGENT_RUNNER_SPEC_TASK_RENDERER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/runner/secrets/task_secrets.h"
#include "jaco/agent/runner/spec/task_context.h"
#include "jaco/jobs/template/template.h"

namespace jaco::agent {

// A rendered template or a token.
struct TaskOutput {
  uint64_t Hash() const;

  TaskFile file;  // The path is empty for a token without a file.
  // How the task follows changes. For a token, only the change mode and the
  // signal are set.
  jobs::Template options;
};

struct RenderedTask {
  jobs::Variables variables;
  std::vector<TaskOutput> outputs = {};  // The templates, and then the tokens.
  jobs::Variables::Values from_templates = {};  // A part of `variables`.
};

// Texts by the position of their template in the task.
using TemplateTexts = std::map<int, std::string>;

class TaskRenderer {
 public:
  // `inputs` must outlive this object.
  TaskRenderer(const jobs::Inputs& inputs, std::unique_ptr<TaskSecrets> secrets)
      : inputs_(inputs), secrets_(std::move(secrets)) {}

  // Renders the templates in order, so that each sees the variables that
  // earlier ones define. `sources` must have the text of each template with a
  // `source`. `starts` is true if the result is for a new process.
  //
  // Returns kFailedPrecondition while an input is being fetched. Returns
  // kUnavailable with the name of a missing input or, if `starts` is true, of a
  // service variable without instances. Other errors come from templates.
  absl::StatusOr<RenderedTask> Render(const TaskContext& context,
                                      const TemplateTexts& sources,
                                      bool starts);

  const TaskSecrets& secrets() const { return *secrets_; }

 private:
  absl::Status AddTemplate(const TaskContext& context, int position,
                           const std::string& text, bool starts,
                           RenderedTask& rendered);

  const jobs::Inputs& inputs_;
  std::unique_ptr<TaskSecrets> secrets_;
  TemplateTexts rendered_once_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SPEC_TASK_RENDERER_H_
