#include "jaco/cmd/sim/exec/node_disk.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/cmd/sim/exec/error_codes.h"

namespace jaco::sim {
namespace {

absl::Status ReadNodeFile(env::File& file, const DiskLine& request,
                          boost::json::object& response) {
  const auto size = file.Size();
  if (!size.ok()) return size.status();
  const uint64_t offset = std::min(request.offset, *size);
  std::string data(std::min(request.size, *size - offset), '\0');
  const auto read = file.ReadAt(offset, data.size(), data.data());
  if (!read.ok()) return read.status();
  response["data"] = absl::Base64Escape(data);
  response["file_size"] = *size;
  return absl::OkStatus();
}

absl::Status ChangeNodeFile(env::File& file, const DiskLine& request) {
  if (request.type == "truncate") return file.Truncate(request.size);
  if (request.type == "write") {
    return file.WriteAt(request.offset, request.data);
  }
  JACO_CHECK(request.type == "append");
  const auto size = file.Size();
  return size.ok() ? file.WriteAt(*size, request.data) : size.status();
}

}  // namespace

boost::json::object NodeDisk::Execute(const DiskLine& request) {
  boost::json::object response;
  response["type"] = request.type + "_ok";
  if (request.msg_id.has_value()) response["in_reply_to"] = *request.msg_id;
  const absl::Status status = Apply(request, response);
  if (status.ok()) return response;
  response["type"] = "error";
  response["text"] = std::string(status.message());
  if (absl::IsNotFound(status)) {
    response["code"] = kCodeNotFound;
  } else {
    response["code"] =
        absl::IsResourceExhausted(status) ? kCodeNoSpace : kCodeIoError;
    last_fault_ = status;
  }
  return response;
}

absl::Status NodeDisk::Apply(const DiskLine& request,
                             boost::json::object& response) {
  const std::string& type = request.type;
  if (type == "fsync_dir") return files_.SyncDirectory(directory_);
  if (type == "list") {
    const auto names = files_.List(directory_);
    if (!names.ok()) return names.status();
    response["names"] = boost::json::array(names->begin(), names->end());
    return absl::OkStatus();
  }
  const std::string path = absl::StrCat(directory_, "/", request.path);
  if (type == "remove" || type == "rename") {
    const std::string to = absl::StrCat(directory_, "/", request.to);
    open_.erase(path);
    open_.erase(to);
    return type == "remove" ? files_.Remove(path) : files_.Rename(path, to);
  }
  const auto file = Open(path, /*create=*/type != "read" && type != "fsync");
  if (!file.ok()) return file.status();
  if (type == "read") return ReadNodeFile(**file, request, response);
  if (type == "fsync") return (*file)->Sync();
  const absl::Status changed = ChangeNodeFile(**file, request);
  return changed.ok() && request.sync ? (*file)->Sync() : changed;
}

absl::StatusOr<env::File*> NodeDisk::Open(const std::string& path,
                                          bool create) {
  if (const auto found = open_.find(path); found != open_.end()) {
    return found->second.get();
  }
  auto file = files_.Open(path, env::OpenMode::kReadWrite);
  if (create && absl::IsNotFound(file.status())) {
    file = files_.Open(path, env::OpenMode::kCreate);
  }
  if (!file.ok()) return file.status();
  return open_.emplace(path, *std::move(file)).first->second.get();
}

}  // namespace jaco::sim
