// Converts the blocks that prepare a task to the JSON of Nomad's API.

#include <boost/json/value.hpp>
#include <cstdint>
#include <utility>

#include "absl/strings/str_format.h"
#include "jaco/jobs/file/json_parts.h"

namespace jaco::jobs::file {
namespace {

namespace json = boost::json;

const char* ChangeModeName(ChangeMode mode) {
  return mode == CHANGE_MODE_SIGNAL   ? "signal"
         : mode == CHANGE_MODE_SCRIPT ? "script"
         : mode == CHANGE_MODE_NOOP   ? "noop"
                                      : "restart";
}

json::value JsonOfLifecycle(const Lifecycle& lifecycle) {
  const Lifecycle::Hook hook = lifecycle.hook();
  if (hook == Lifecycle::HOOK_NONE) return nullptr;
  return Members()
      .Add("Hook", hook == Lifecycle::HOOK_PRESTART    ? "prestart"
                   : hook == Lifecycle::HOOK_POSTSTART ? "poststart"
                                                       : "poststop")
      .Add("Sidecar", lifecycle.sidecar())
      .Done();
}

json::object JsonOfVolumeMount(const VolumeMount& mount) {
  return Members()
      .Add("Volume", mount.volume())
      .Add("Destination", mount.destination())
      .Add("ReadOnly", mount.read_only())
      .Add("PropagationMode",
           mount.propagation().empty() ? "private" : "host-to-task")
      .Add("SELinuxLabel", "")
      .IfSet("FillFromImage", mount.fills_from_image())
      .Done();
}

json::object JsonOfArtifact(const Artifact& artifact) {
  return Members()
      .Add("GetterSource", artifact.source())
      .Add("RelativeDest", artifact.destination())
      .Add("GetterMode", TextOr(artifact.mode(), "any"))
      .Add("GetterOptions", JsonOfPairs(artifact.options()))
      .Add("GetterHeaders", JsonOfPairs(artifact.headers()))
      .Add("GetterInsecure", artifact.insecure())
      .Add("Chown", artifact.chown())
      .Done();
}

json::value JsonOfChangeScript(const Template& file) {
  if (!file.has_change_script()) return nullptr;
  const ChangeScript& script = file.change_script();
  return Members()
      .Add("Command", script.command())
      .Add("Args", JsonOfTexts(script.args()))
      .Add("Timeout", script.timeout_ns())
      .Add("FailOnError", script.fail_on_error())
      .Done();
}

json::value JsonOfWait(const Template& file) {
  if (file.wait_min_ns() == 0 && file.wait_max_ns() == 0) return nullptr;
  return Members()
      .Add("Min", file.wait_min_ns())
      .Add("Max", file.wait_max_ns())
      .Done();
}

json::object JsonOfIdentity(const Identity& identity) {
  return Members()
      .Add("Name", TextOr(identity.name(), "default"))
      .Add("Audience", JsonOfTexts(identity.audiences()))
      .Add("Env", identity.env())
      .Add("File", identity.file())
      .Add("Filepath", identity.file_path())
      .Add("TTL", identity.ttl_ns())
      .Add("ChangeMode", ChangeModeName(identity.change_mode()))
      .Add("ChangeSignal", identity.change_signal())
      .Done();
}

json::value JsonOfVault(const Task& task) {
  if (!task.has_vault()) return nullptr;
  const Vault& vault = task.vault();
  return Members()
      .Add("Role", vault.role())
      .Add("Namespace", vault.vault_namespace())
      .Add("Cluster", "default")
      .Add("Env", vault.env())
      .Add("DisableFile", !vault.file())
      .Add("ChangeMode", ChangeModeName(vault.change_mode()))
      .Add("ChangeSignal", vault.change_signal())
      .Add("AllowTokenExpiration", vault.allow_token_expiration())
      .Done();
}

json::object JsonOfUpload(const Upload& upload) {
  return Members()
      .Add("Type", upload.kind() == Upload::KIND_IMAGE ? "image" : "files")
      .Add("Digests", JsonOfTexts(upload.digests()))
      .Add("Destination", upload.destination())
      .Done();
}

json::object JsonOfAction(const Action& action) {
  return Members()
      .Add("Name", action.name())
      .Add("Command", action.command())
      .Add("Args", JsonOfTexts(action.args()))
      .Done();
}

}  // namespace

json::object JsonOfTemplate(const Template& file) {
  Members members;
  members.Add("EmbeddedTmpl", file.text())
      .Add("DestPath", file.destination())
      .Add("SourcePath", file.source())
      .Add("Envvars", file.is_env())
      .Add("ChangeMode", ChangeModeName(file.change_mode()))
      .Add("ChangeSignal", file.change_signal())
      .Add("Perms", absl::StrFormat("%04o", file.mode()))
      .Add("Splay", file.splay_ns())
      .Add("LeftDelim", TextOr(file.left_delimiter(), "{{"))
      .Add("RightDelim", TextOr(file.right_delimiter(), "}}"))
      .IfSet("ChangeScript", JsonOfChangeScript(file))
      .IfSet("ErrMissingKey", file.error_on_missing_key())
      .IfSet("Hidden", file.is_hidden())
      .IfSet("Once", file.once())
      .IfSet("Wait", JsonOfWait(file));
  if (file.has_uid()) members.Add("Uid", int64_t{file.uid()});
  if (file.has_gid()) members.Add("Gid", int64_t{file.gid()});
  return members.Done();
}

void WriteSetup(const Task& task, Members& members) {
  members.Add("Artifacts", JsonOfEach(task.artifacts(), JsonOfArtifact))
      .Nulls({"Consul"})
      .Add("Lifecycle", JsonOfLifecycle(task.lifecycle()))
      .Add("Vault", JsonOfVault(task))
      .Add("VolumeMounts", JsonOfEach(task.volume_mounts(), JsonOfVolumeMount))
      .IfSet("Uploads", JsonOfEach(task.uploads(), JsonOfUpload))
      .IfSet("Actions", JsonOfEach(task.actions(), JsonOfAction));
  json::array others;
  for (const Identity& identity : task.identities()) {
    if (identity.name().empty() && &identity == &task.identities(0)) {
      members.Add("Identity", JsonOfIdentity(identity));
    } else {
      others.push_back(JsonOfIdentity(identity));
    }
  }
  if (!others.empty()) members.Add("Identities", std::move(others));
}

}  // namespace jaco::jobs::file
