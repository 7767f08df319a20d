// Parses arbitrary bytes as a recording file and as the records in one.

#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>

#include "jaco/app/app.h"
#include "jaco/app/record/sealed_records.h"
#include "jaco/app/record/values.h"
#include "jaco/base/check.h"
#include "jaco/server/permissions.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using jaco::record::Unpacker;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  std::istringstream in(bytes);
  if (jaco::record::ReadPreface(in).ok()) {
    jaco::record::RecordReader opener(
        &in, *jaco::server::Keyring::FromText(std::string(64, 'a')));
    JACO_CHECK(opener.Peek() == nullptr);
  }
  Unpacker(bytes).Take<jaco::record::FilePiece>();
  Unpacker(bytes).Take<jaco::app::Settings>();
  Unpacker(bytes).Take<absl::StatusOr<jaco::server::Caller>>().IgnoreError();
  return 0;
}
