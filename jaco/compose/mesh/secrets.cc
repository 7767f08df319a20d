// Converts `configs` and `secrets` into files that are mounted read-only.

#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/compose/loader/scope.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/mesh/stack.h"
#include "jaco/compose/settings.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::compose {
namespace {

constexpr uint32_t kUsualGrantMode = 0444;

// Returns a template that renders as `text`.
std::string LiteralTemplate(const std::string& text) {
  return text.empty() ? R"({{ "" }})"
                      : absl::StrReplaceAll(text, {{"{{", R"({{ "{{" }})"}});
}

// Makes the template read an item of the job's variable.
void ReadExternalItem(const MeshService& service, const Value& resource,
                      jobs::Template& rendered) {
  const std::string item = TextAt(resource, "name");
  const std::string path = "nomad/jobs/" + service.stack.name();
  if (!IsName(item))
    service.document.Refuse(resource.line, "an external name must have ",
                            kNameRule);
  if (absl::StrContains(path, '.'))
    service.document.Refuse(
        resource.line,
        "an external secret or config needs a deployment name without dots");
  // `index` tolerates a missing item, whereas a missing field is an error.
  rendered.set_text(absl::StrCat(
      "{{ with nomadVar \"", path, "\" }}{{ if in .Keys \"", item,
      "\" }}{{ index . \"", item, "\" }}{{ else }}{{ .missing_item_",
      absl::StrReplaceAll(item, {{"-", "_"}, {".", "_"}}),
      " }}{{ end }}{{ end }}"));
  rendered.set_error_on_missing_key(true);
  rendered.set_change_mode(jobs::CHANGE_MODE_RESTART);
  service.document.Warn(resource.line, Quoted(resource.name),
                        " is external; the service reads the item ",
                        Quoted(item), " of the variable ", path);
}

// Returns the path of the granted file in the task's directory.
std::string AddGrantedFile(MeshService& service, const Value& grant,
                           const Value& resource, bool is_secret) {
  const Document& document = service.document;
  const ComposeSecretSource source = SecretSourceOf(service.stack, resource);
  if (!is_secret && !source.file.empty()) {
    for (const char* key : {"uid", "gid", "mode"})
      service.NoEffect(Find(grant, key), "a config file keeps its permissions");
    return AddPack(service, source.file);
  }
  const int index = service.task.templates_size();
  jobs::Template& rendered = *service.task.add_templates();
  rendered.set_destination(absl::StrCat("secrets/compose-", index));
  rendered.set_change_mode(jobs::CHANGE_MODE_NOOP);
  rendered.set_mode(FileModeOf(document, Find(grant, "mode"), kUsualGrantMode));
  if (const Value* uid = Find(grant, "uid"))
    rendered.set_uid(document.Count(uid, 0));
  if (const Value* gid = Find(grant, "gid"))
    rendered.set_gid(document.Count(gid, 0));
  rendered.set_text(LiteralTemplate(TextAt(resource, "content")));
  if (TextAt(resource, "external") == "true") {
    ReadExternalItem(service, resource, rendered);
  } else if (Find(resource, "content") == nullptr) {
    service.composed.secrets.push_back(
        {resource.name,
         source,
         {service.slot.group, service.slot.task, index}});
  }
  return rendered.destination();
}

void AddGrant(MeshService& service, const std::string& section,
              const Value& grant) {
  const Value* resource =
      service.stack.Lookup(section, TextAt(grant, "source"));
  if (resource == nullptr ||
      service.container().mounts_size() > jobs::kMountsMax ||
      !service.document.reading().Spend(BytesOf(*resource)))
    return;
  for (const Value& key : resource->items) {
    if (IsOneOf(key.name, "driver driver_opts template_driver"))
      service.Refuse(key, Quoted(key.name),
                     "use file, environment or external");
  }
  const bool is_secret = section == "secrets";
  const std::string target = TextAt(grant, "target");
  jobs::Mount& mount = *service.container().add_mounts();
  mount.set_source(AddGrantedFile(service, grant, *resource, is_secret));
  mount.set_target(
      WithoutDots(PathIn(is_secret ? "/run/secrets" : "/",
                         target.empty() ? resource->name : target)));
  mount.set_read_only(true);
}

}  // namespace

ComposeSecretSource SecretSourceOf(const Stack& stack, const Value& resource) {
  const Document& document = stack.document();
  const Environment& variables = stack.project().variables;
  ComposeSecretSource source{TextAt(resource, "file"),
                             TextAt(resource, "environment")};
  if (!source.file.empty()) {
    if (document.reading().workstation().kind_of(source.file) ==
        PathKind::kMissing)
      document.Warn(resource.line, "the file of ", Quoted(resource.name),
                    " does not exist");
  } else if (variables.contains(source.variable)) {
    const std::string& value = variables.at(source.variable);
    if (document.reading().Spend(value.size())) source.value = value;
  } else if (!source.variable.empty()) {
    document.Warn(resource.line, "the variable ", Quoted(source.variable),
                  " is not set");
  }
  return source;
}

void FillConfigsAndSecrets(MeshService& service) {
  for (const char* section : {"configs", "secrets"}) {
    for (const Value& grant : service.document.Items(service.keys[section]))
      AddGrant(service, section, grant);
  }
}

}  // namespace jaco::compose
