// The files, images and secrets that a compose job needs from the workstation.
// All paths are absolute, and may be missing.

#ifndef JACO_COMPOSE_INPUTS_H_
#define JACO_COMPOSE_INPUTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace jaco::compose {

// The position of an Upload or a Template that the client must complete.
struct ComposeSlot {
  int group = 0;
  int task = 0;
  int index = 0;  // In the task's `uploads` or `templates`.
};

// The name of the file or directory in the archive of a ComposePack.
inline constexpr char kComposePackEntry[] = "content";

// A file or directory to upload. Its uploads have a placeholder as digest.
struct ComposePack {
  std::string path;
  std::vector<ComposeSlot> uploads;
  std::set<std::string> holes = {};  // As in ComposeBind.
};

// A path that a volume stands for. The client must complete its mounts.
struct ComposeBind {
  std::string path;
  std::string shown;  // For messages, such as "./data".
  // The subpaths of directories that have volumes of their own.
  std::set<std::string> holes;
  // The overlay's "volume" or "seeded_volume", by subpath.
  std::map<std::string, std::string> choices;
  // The task and target of each mount that only completes an enclosing mount.
  std::set<std::pair<std::string, std::string>> implied;
};

// Where the content of a secret comes from.
struct ComposeSecretSource {
  bool operator==(const ComposeSecretSource&) const = default;

  std::string file;
  std::string variable;              // Used if `file` is empty.
  std::optional<std::string> value;  // The variable's value, if it is set.
};

// The members have the meanings of the keys of `build`.
struct ComposeRecipe {
  bool operator==(const ComposeRecipe&) const = default;

  std::string context;     // A directory or a URL.
  std::string dockerfile;  // May be relative to `context`.
  std::string dockerfile_inline;
  std::string target;
  std::string network;
  std::string platform;
  std::string shm_size;
  bool no_cache = false;
  bool pull = false;
  std::map<std::string, std::string> args;
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> additional_contexts;
  std::map<std::string, ComposeSecretSource> secrets;  // By ID.
  std::vector<std::string> extra_hosts;                // NAME:ADDRESS
  std::vector<std::string> ssh;                        // ID or ID=PATH
  std::vector<std::string> ulimits;                    // NAME=SOFT:HARD
};

// An image to build and upload. Its uploads have a placeholder as digest.
struct ComposeBuild {
  std::string service;  // The first service with this recipe.
  std::string image;    // That service's name for the image.
  ComposeRecipe recipe;
  std::vector<ComposeSlot> uploads;
};

// An image that nodes pull, for which the client must choose a digest.
struct ComposeImage {
  ComposeSlot slot;
  bool may_pull = true;
  // If set, the name is pulled again once its last pull is this old.
  std::optional<int64_t> age_max_ms;
  // True if the cluster may have volumes for the VOLUMEs of the service.
  bool has_volumes = false;
};

// A secret to store for one task. Its template has a placeholder as text.
struct ComposeSecret {
  std::string name;  // The key in the top-level `secrets`.
  ComposeSecretSource source;
  ComposeSlot slot;
};

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_INPUTS_H_
