// The process that serves an exec session with a volume.

#ifndef JACO_AGENT_SUPERVISOR_VOLUME_HELPER_H_
#define JACO_AGENT_SUPERVISOR_VOLUME_HELPER_H_

#include <boost/asio/io_context.hpp>
#include <memory>
#include <string>

#include "jaco/env/byte_stream.h"

namespace jaco::agent {

// Implements Processes::ExecInVolume. `context` must outlive the stream.
std::unique_ptr<env::ByteStream> StartVolumeHelper(
    boost::asio::io_context& context, const std::string& path,
    const std::string& action);

// Does not return if StartVolumeHelper has started this process.
void ServeVolumeIfAsked(int argc, char** argv);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_VOLUME_HELPER_H_
