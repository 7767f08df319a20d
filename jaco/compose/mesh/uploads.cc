// Converts `image` and `build`, and lists what the client must upload.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/image_settings.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/mesh/stack.h"
#include "jaco/compose/settings.h"

namespace jaco::compose {
namespace {

ComposeSlot AddUpload(MeshService& service, jobs::Upload::Kind kind,
                      const std::string& destination) {
  jobs::Upload& upload = *service.task.add_uploads();
  upload.set_kind(kind);
  upload.add_digests("sha256:" + std::string(64, '0'));
  upload.set_destination(destination);
  return {service.slot.group, service.slot.task,
          service.task.uploads_size() - 1};
}

std::string ImageNameOf(const Stack& stack, const Value& service) {
  const std::string image = TextAt(service, "image");
  return image.empty()
             ? absl::AsciiStrToLower(stack.name() + "-" + service.name)
             : image;
}

bool LacksContext(const Stack& stack, const Value& build) {
  const std::string context = TextAt(build, "context");
  return context.starts_with("/") &&
         stack.document().reading().workstation().kind_of(context) ==
             PathKind::kMissing;
}

// Returns true if the service's image is built rather than pulled.
bool IsBuilt(const Stack& stack, const Value& service) {
  const Value* build = Find(service, "build");
  if (build == nullptr) return false;
  const std::string policy = TextAt(service, "pull_policy");
  return TextAt(service, "image").empty() || IsOneOf(policy, "build never") ||
         (policy != "always" && !LacksContext(stack, *build));
}

// Returns the service that builds the image of `service`, or null.
const Value* BuilderOf(const MeshService& service) {
  const Stack& stack = service.stack;
  if (IsBuilt(stack, service.value)) return &service.value;
  for (const auto& [name, other] : stack.services()) {
    if (absl::StripSuffix(ImageNameOf(stack, *other), ":latest") ==
            absl::StripSuffix(service.task.image(), ":latest") &&
        IsBuilt(stack, *other))
      return other;
  }
  return nullptr;
}

void AddBuildAccess(const Stack& stack, Keys& keys, ComposeRecipe& recipe) {
  const Document& document = stack.document();
  for (const Value& grant : document.Items(keys["secrets"])) {
    const Value* secret = stack.Lookup("secrets", TextAt(grant, "source"));
    if (secret == nullptr) continue;
    if (TextAt(*secret, "external") == "true")
      document.Refuse(
          grant.line,
          "a build cannot use an external secret; use file or environment");
    const std::string id = TextAt(grant, "target");
    recipe.secrets[id.empty() ? secret->name : id] =
        SecretSourceOf(stack, *secret);
  }
  for (const Value& host : document.Items(keys["extra_hosts"]))
    recipe.extra_hosts.push_back(absl::StrReplaceAll(host.text, {{"=", ":"}}));
  if (const Value* ssh = keys["ssh"]) {
    for (const Value& one : ssh->items)
      recipe.ssh.push_back(
          absl::StrCat(one.name, one.text.empty() ? "" : "=", one.text));
  }
  if (const Value* ulimits = keys["ulimits"]) {
    for (const Value& one : ulimits->items)
      recipe.ulimits.push_back(absl::StrCat(one.name, "=", TextAt(one, "soft"),
                                            ":", TextAt(one, "hard")));
  }
}

void CheckContexts(const Stack& stack, const Value& build) {
  if (LacksContext(stack, build))
    stack.document().Warn(build.line, "the build context ",
                          Quoted(TextAt(build, "context")), " does not exist");
  for (const Value& context : ItemsAt(build, "additional_contexts")) {
    if (!context.text.starts_with("service:")) continue;
    stack.document().Refuse(
        context.line, "the context ", Quoted(context.text),
        " is not supported: use a stage of the same Dockerfile");
  }
}

ComposeRecipe RecipeOf(const Stack& stack, const Value& service) {
  const Document& document = stack.document();
  const Value* build = Find(service, "build");
  if (build == nullptr || !document.reading().Spend(BytesOf(*build))) return {};
  Keys keys(document, build, "build of service " + Quoted(service.name));
  ComposeRecipe recipe{
      .context = document.Text(keys["context"]),
      .dockerfile = document.Text(keys["dockerfile"]),
      .dockerfile_inline = document.Text(keys["dockerfile_inline"]),
      .target = document.Text(keys["target"]),
      .network = document.Text(keys["network"]),
      .platform = TextAt(service, "platform"),
      .shm_size = document.Text(keys["shm_size"]),
      .no_cache = document.Flag(keys["no_cache"], false),
      .pull = document.Flag(keys["pull"], false)};
  if (!document.Items(keys["no_cache_filter"]).empty()) recipe.no_cache = true;
  if (recipe.context.empty()) recipe.context = stack.project().directory;
  const Words platforms = WordsOf(document, keys["platforms"]);
  if (recipe.platform.empty() && platforms.size() == 1)
    recipe.platform = platforms[0];
  AddPairs(document, keys["args"], recipe.args);
  AddPairs(document, keys["labels"], recipe.labels);
  AddPairs(document, keys["additional_contexts"], recipe.additional_contexts);
  AddBuildAccess(stack, keys, recipe);
  CheckContexts(stack, *build);
  // These do not change the image's files.
  for (const char* key :
       {"cache_from", "cache_to", "isolation", "provenance", "sbom", "tags"})
    keys[key];
  keys.RefuseRest({{"entitlements privileged",
                    "build the image separately, and name it with image"}});
  return recipe;
}

// Parses a period such as 12h or 1w2d.
int64_t PeriodMsOf(const Document& document, const Value& given,
                   absl::string_view text) {
  absl::Duration days, rest;
  bool is_valid = !text.empty();
  for (const auto& [unit, hours] : {std::pair{'w', 168}, {'d', 24}}) {
    const size_t end = text.find(unit);
    if (end == text.npos) continue;
    uint32_t count = 0;
    is_valid &= absl::SimpleAtoi(text.substr(0, end), &count);
    days += absl::Hours(hours) * count;
    text.remove_prefix(end + 1);
  }
  if (!is_valid || (!text.empty() && !absl::ParseDuration(text, &rest)))
    document.Misfit(given, "a period such as 12h or 2d", given.text);
  return absl::ToInt64Milliseconds(days + rest);
}

// Returns how long the last pull of an image counts, or nullopt for no limit.
std::optional<int64_t> ImageAgeMaxMs(MeshService& service,
                                     const Value& policy) {
  const Document& document = service.document;
  absl::string_view text = policy.text;
  if (IsOneOf(text, "missing if_not_present build never")) return std::nullopt;
  if (IsOneOf(text, "daily weekly"))
    return PeriodMsOf(document, policy, text == "daily" ? "1d" : "1w");
  if (absl::ConsumePrefix(&text, "every_"))
    return PeriodMsOf(document, policy, text);
  if (const Value* after = service.Given("pull_refresh_after");
      after != nullptr && text == "refresh")
    return PeriodMsOf(document, *after, after->text);
  if (!IsOneOf(text, "always refresh"))
    document.Misfit(policy, "always, missing, build or never", text);
  return 0;
}

void FillPullPolicy(MeshService& service) {
  ComposeImage image{.slot = service.slot,
                     .has_volumes = MayHaveAnonymousVolumes(service)};
  const Value* policy = service.Given("pull_policy");
  if (policy != nullptr) {
    image.may_pull = policy->text != "never";
    image.age_max_ms = ImageAgeMaxMs(service, *policy);
  }
  // A variable in the name may choose another image on each node.
  if (service.stack.keeps_data() &&
      !absl::StrContains(service.task.image(), "${"))
    return service.composed.pulls.push_back(image);
  if (!image.may_pull)
    service.NoEffect(policy, "a node pulls an image that it lacks");
  service.container().set_force_pull(image.age_max_ms.has_value());
}

}  // namespace

void FillImage(MeshService& service) {
  for (const char* key : {"image", "pull_policy", "pull_refresh_after"})
    service.keys[key];
  const Value* build = service.keys["build"];
  service.task.set_image(ImageNameOf(service.stack, service.value));
  const auto& images = service.stack.files().images;
  if (images.contains(service.value.name))
    service.container().MergeFrom(images.at(service.value.name));
  const Value* builder = BuilderOf(service);
  if (builder == nullptr) {
    service.NoEffect(build,
                     "the image is pulled, because pull_policy is always or "
                     "the context does not exist");
    return FillPullPolicy(service);
  }
  const ComposeRecipe recipe = RecipeOf(service.stack, *builder);
  std::vector<ComposeBuild>& builds = service.composed.builds;
  auto same = std::ranges::find(builds, recipe, &ComposeBuild::recipe);
  if (same == builds.end())
    same = builds.insert(same, {builder->name, service.task.image(), recipe});
  same->uploads.push_back(AddUpload(service, jobs::Upload::KIND_IMAGE, ""));
}

std::string AddPack(MeshService& service, const std::string& path) {
  std::vector<ComposePack>& packs = service.composed.packs;
  auto same = std::ranges::find(packs, path, &ComposePack::path);
  if (same == packs.end()) same = packs.insert(same, ComposePack{path});
  std::vector<ComposeSlot>& slots = same->uploads;
  if (slots.empty() || slots.back().group != service.slot.group ||
      slots.back().task != service.slot.task)
    slots.push_back(
        AddUpload(service, jobs::Upload::KIND_FILES,
                  absl::StrCat("uploads/", service.task.uploads_size())));
  return absl::StrCat(service.task.uploads(slots.back().index).destination(),
                      "/", kComposePackEntry);
}

}  // namespace jaco::compose
