// Stores the label of the volume VOLUME_DIR/ID in VOLUME_DIR/.label-ID, as
// JSON.

#ifndef JACO_AGENT_VOLUMES_VOLUME_LABELS_H_
#define JACO_AGENT_VOLUMES_VOLUME_LABELS_H_

#include <memory>
#include <string>

#include "jaco/agent/env/volume_copier.h"
#include "jaco/agent/volumes/storage_options.h"
#include "jaco/env/event_loop.h"

namespace jaco::agent {

// Returns the label in `text`, which is empty but for `directory` if the text
// is corrupt or belongs to another directory.
jobs::Volume ParseVolumeLabel(const std::string& directory,
                              const std::string& text);

// `loop` must outlive the result.
std::unique_ptr<VolumeLabels> NewPosixVolumeLabels(StorageOptions options,
                                                   env::EventLoop* loop);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_VOLUME_LABELS_H_
