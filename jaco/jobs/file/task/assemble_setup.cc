// Assembles the blocks that prepare a task: lifecycle, volume mounts,
// artifacts, templates, tokens and actions.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs::file {
namespace {

Lifecycle LifecycleOf(const Setting& given) {
  const std::string hook = given.Text("hook");
  Lifecycle lifecycle;
  lifecycle.set_hook(hook == "prestart"    ? Lifecycle::HOOK_PRESTART
                     : hook == "poststart" ? Lifecycle::HOOK_POSTSTART
                                           : Lifecycle::HOOK_POSTSTOP);
  lifecycle.set_sidecar(given.Flag("sidecar") && hook != "poststop");
  return lifecycle;
}

VolumeMount VolumeMountOf(const Setting& given) {
  VolumeMount mount;
  mount.set_volume(given.Text("volume"));
  mount.set_destination(given.Text("destination"));
  mount.set_read_only(given.Flag("read_only"));
  mount.set_fills_from_image(given.Flag("fill_from_image"));
  if (given.Text("propagation_mode") == "host-to-task") {
    mount.set_propagation("rslave");
  }
  return mount;
}

// In the mode "file", the destination is the file and not its directory.
std::string UsualDestination(const Artifact& artifact) {
  if (artifact.mode() != "file") return "local/";
  const std::string url =
      artifact.source().substr(0, artifact.source().find('?'));
  return "local/" + url.substr(url.rfind('/') + 1);
}

Artifact ArtifactOf(const Setting& given) {
  Artifact artifact;
  artifact.set_source(given.Text("source"));
  artifact.set_mode(given.TextUnless("mode", "any"));
  const std::string written =
      given.Text("destination", UsualDestination(artifact));
  artifact.set_destination(DestinationPath(written) +
                           (written.ends_with("/") ? "/" : ""));
  CopyPairs(given.Block("options"), artifact.mutable_options());
  CopyPairs(given.Block("headers"), artifact.mutable_headers());
  artifact.set_insecure(given.Flag("insecure"));
  artifact.set_chown(given.Flag("chown"));
  return artifact;
}

template <typename Owner>
void FillChange(const Setting& given, absl::string_view usual, Owner& owner) {
  const std::string mode = given.Text("change_mode", usual);
  owner.set_change_mode(mode == "signal"   ? CHANGE_MODE_SIGNAL
                        : mode == "script" ? CHANGE_MODE_SCRIPT
                        : mode == "noop"   ? CHANGE_MODE_NOOP
                                           : CHANGE_MODE_RESTART);
  if (mode != "signal") return;
  owner.set_change_signal(SignalName(given.Text("change_signal", "SIGHUP")));
}

void FillTemplateChange(const Assembly& assembly, const Setting& given,
                        Template& file) {
  FillChange(given, "restart", file);
  for (const std::string mode : {"signal", "script"}) {
    const Setting& detail = given.Block("change_" + mode);
    if (detail.IsEmpty() || given.Text("change_mode") == mode) continue;
    assembly.Warn(
        detail, absl::StrCat(detail.key, " has no effect without change_mode ",
                             hcl::Quoted(mode)));
  }
  if (file.change_mode() != CHANGE_MODE_SCRIPT) return;
  const Setting& block = given.Block("change_script");
  ChangeScript& script = *file.mutable_change_script();
  script.set_command(block.Text("command"));
  CopyTexts(block.Block("args"), script.mutable_args());
  script.set_timeout_ns(Layers{&block}.Number("timeout", 5 * kSecond));
  script.set_fail_on_error(block.Flag("fail_on_error"));
}

uint32_t ModeOf(const Assembly& assembly, const Setting& given) {
  const std::string perms = given.Text("perms", "644");
  uint32_t mode = 0;
  for (const char digit : perms) {
    mode = mode * 8 + (digit - '0');
    if (digit >= '0' && digit <= '7' && mode <= 07777) continue;
    assembly.Refuse(given.Block("perms"),
                    "perms takes an octal number such as \"644\", not " +
                        hcl::Quoted(perms));
    break;
  }
  return mode;
}

Template TemplateOf(const Assembly& assembly, const Setting& given) {
  const Layers own{&given};
  Template file;
  file.set_text(given.Text("data"));
  file.set_source(SourcePath(given.Text("source")));
  file.set_destination(DestinationPath(given.Text("destination")));
  file.set_is_env(given.Flag("env"));
  file.set_is_hidden(given.Flag("hidden"));
  FillTemplateChange(assembly, given, file);
  file.set_mode(ModeOf(assembly, given));
  if (own.Number("uid", -1) >= 0) file.set_uid(given.Count("uid"));
  if (own.Number("gid", -1) >= 0) file.set_gid(given.Count("gid"));
  file.set_splay_ns(own.Number("splay", 5 * kSecond));
  file.set_left_delimiter(given.TextUnless("left_delimiter", "{{"));
  file.set_right_delimiter(given.TextUnless("right_delimiter", "}}"));
  file.set_error_on_missing_key(given.Flag("error_on_missing_key"));
  file.set_once(given.Flag("once"));
  const Layers wait{&given.Block("wait")};
  file.set_wait_min_ns(wait.Number("min", 0));
  file.set_wait_max_ns(wait.Number(
      "max", std::min(4 * file.wait_min_ns(), kDurationMax.nanoseconds())));
  return file;
}

Identity IdentityOf(const Setting& given) {
  Identity identity;
  identity.set_name(given.TextUnless("name", "default"));
  const Setting& audiences = given.Block("aud");
  // Nomad's servers fill in this audience for the default identity.
  if (!identity.name().empty() ||
      audiences.texts != std::vector<std::string>{"nomadproject.io"}) {
    CopyTexts(audiences, identity.mutable_audiences());
  }
  identity.set_env(given.Flag("env"));
  identity.set_file(given.Flag("file"));
  identity.set_file_path(DestinationPath(given.Text("filepath")));
  identity.set_ttl_ns(given.Block("ttl").number);
  FillChange(given, "noop", identity);
  return identity;
}

// Puts the default identity first, and omits it if the task cannot see it.
void AddIdentities(const Setting& owner, Repeated<Identity>& identities) {
  for (const Setting& given : owner.members) {
    if (given.key != "identity" && given.key != "Identities") continue;
    Identity identity = IdentityOf(given);
    if (!identity.name().empty() || identity.env() || identity.file()) {
      *identities.Add() = std::move(identity);
    }
  }
  std::stable_partition(
      identities.pointer_begin(), identities.pointer_end(),
      [](const Identity* one) { return one->name().empty(); });
}

Vault VaultOf(const Setting& given) {
  Vault vault;
  vault.set_role(given.Text("role"));
  vault.set_vault_namespace(given.Text("namespace"));
  vault.set_env(Layers{&given}.Number("env", 1) != 0);
  vault.set_file(!given.Flag("disable_file"));
  vault.set_allow_token_expiration(given.Flag("allow_token_expiration"));
  FillChange(given, "restart", vault);
  return vault;
}

Upload UploadOf(const Setting& given) {
  Upload upload;
  if (given.Text("type") == "image") upload.set_kind(Upload::KIND_IMAGE);
  CopyTexts(given.Block("digests"), upload.mutable_digests());
  upload.set_destination(DestinationPath(given.Text("destination")));
  return upload;
}

Action ActionOf(const Setting& given) {
  Action action;
  action.set_name(given.Text("Name", given.text));
  action.set_command(given.Text("command"));
  CopyTexts(given.Block("args"), action.mutable_args());
  return action;
}

}  // namespace

std::string SignalName(const std::string& written) {
  const std::string name = absl::AsciiStrToUpper(written);
  return IsSignal("SIG" + name) ? "SIG" + name : name;
}

void FillSetup(const Assembly& assembly, const Setting& given,
               const Setting* outer_vault, Task& task) {
  if (const Setting& block = given.Block("lifecycle"); !block.IsEmpty()) {
    if (block.Find("hook") == nullptr) {
      assembly.Refuse(block, "lifecycle needs a hook");
    }
    *task.mutable_lifecycle() = LifecycleOf(block);
  }
  const Setting* vault = outer_vault;
  for (const Setting& block : given.members) {
    if (block.key == "vault") vault = &block;
    if (block.key == "action") *task.add_actions() = ActionOf(block);
    if (block.key == "artifact") *task.add_artifacts() = ArtifactOf(block);
    if (block.key == "upload") *task.add_uploads() = UploadOf(block);
    if (block.key == "template") {
      *task.add_templates() = TemplateOf(assembly, block);
    }
    if (block.key == "volume_mount") {
      *task.add_volume_mounts() = VolumeMountOf(block);
    }
  }
  AddIdentities(given, *task.mutable_identities());
  if (vault == nullptr || !assembly.source.ok()) return;
  *task.mutable_vault() = VaultOf(*vault);
  assembly.source.Spend(vault->line, task.vault().ByteSizeLong());
}

}  // namespace jaco::jobs::file
