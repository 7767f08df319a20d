// The agent's connection to the helper of an exec session.

#ifndef JACO_AGENT_SUPERVISOR_EXEC_STREAM_H_
#define JACO_AGENT_SUPERVISOR_EXEC_STREAM_H_

#include <boost/asio/io_context.hpp>
#include <memory>

#include "jaco/env/byte_stream.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// Creates a socket pair, stores one end in `theirs` and returns the other.
// Returns null on failure. `context` must outlive the stream.
std::unique_ptr<env::ByteStream> OpenExecStream(
    boost::asio::io_context& context, env::Descriptor* theirs);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_EXEC_STREAM_H_
