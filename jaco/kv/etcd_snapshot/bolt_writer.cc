#include "jaco/kv/etcd_snapshot/bolt_writer.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/kv/etcd_snapshot/bolt_format.h"

namespace jaco::kv::bolt {
namespace {

// bbolt panics when it rebalances a branch with fewer children.
constexpr size_t kChildrenMin = 2;

void AppendPageHeader(PageId id, uint16_t type, size_t count, size_t pages,
                      std::string* out) {
  AppendLittleEndian(id, out);
  AppendLittleEndian(type, out);
  AppendLittleEndian(static_cast<uint16_t>(count), out);
  AppendLittleEndian(static_cast<uint32_t>(pages - 1), out);
}

std::string EncodeBucket(PageId root) {
  std::string bytes;
  AppendLittleEndian(root, &bytes);
  bytes.resize(kBucketHeaderBytes);  // The sequence number is 0.
  return bytes;
}

std::string EncodeMeta(PageId root, uint64_t pages, uint64_t transaction) {
  std::string meta;
  AppendLittleEndian(kMagic, &meta);
  AppendLittleEndian(kFormatVersion, &meta);
  AppendLittleEndian(Writer::kPageBytes, &meta);
  AppendLittleEndian(uint32_t{0}, &meta);  // Flags.
  meta += EncodeBucket(root);
  AppendLittleEndian(kMetaPages, &meta);  // The freelist.
  AppendLittleEndian(pages, &meta);
  AppendLittleEndian(transaction, &meta);
  AppendLittleEndian(MetaChecksum(meta), &meta);
  return meta;
}

}  // namespace

void Writer::Add(std::string key, std::string value) {
  const std::vector<Element>& leaf = levels_.front().elements;
  JACO_CHECK(!key.empty() && (leaf.empty() || leaf.back().key < key));
  Insert(0, {.key = std::move(key), .value = std::move(value)});
}

void Writer::EndBucket(absl::string_view name) {
  const bool is_new = buckets_.emplace(name, EndTree()).second;
  JACO_CHECK(is_new);
}

std::string Writer::Finish() {
  JACO_CHECK(levels_.front().elements.empty());
  for (const auto& [name, root] : buckets_) {
    Insert(0,
           {.key = name, .value = EncodeBucket(root), .flags = kBucketElement});
  }
  const PageId root = EndTree();
  std::string head;
  for (PageId id = 0; id < kMetaPages; ++id) {
    AppendPageHeader(id, kMetaPage, 0, 1, &head);
    head += EncodeMeta(root, next_page_, /*transaction=*/id);
    head.resize((id + 1) * kPageBytes);
  }
  AppendPageHeader(kMetaPages, kFreelistPage, 0, 1, &head);
  head.resize((kMetaPages + 1) * kPageBytes);
  return head;
}

// A full node passes its last element on to the next node, so that even the
// last node of a level has two elements.
void Writer::Insert(size_t level, Element element) {
  if (level == levels_.size()) levels_.emplace_back();
  Node& node = levels_[level];
  if (node.bytes > kPageBytes && node.elements.size() > kChildrenMin) {
    Element last = std::move(node.elements.back());
    node.elements.pop_back();
    node.bytes -= last.bytes();
    MoveToParent(level);
    Insert(level, std::move(last));
  }
  node.bytes += element.bytes();
  node.elements.push_back(std::move(element));
}

void Writer::MoveToParent(size_t level) {
  const Node node = std::exchange(levels_[level], {});
  JACO_CHECK(node.elements.size() >= kChildrenMin);
  Insert(level + 1, {.key = node.elements.front().key,
                     .child = WriteNode(node, level == 0)});
}

PageId Writer::EndTree() {
  for (size_t level = 0; level + 1 < levels_.size(); ++level)
    MoveToParent(level);
  const PageId root = WriteNode(levels_.back(), levels_.size() == 1);
  levels_.assign(1, Node());
  return root;
}

PageId Writer::WriteNode(const Node& node, bool is_leaf) {
  const size_t pages = (node.bytes + kPageBytes - 1) / kPageBytes;
  const size_t begin = pages_.size();
  AppendPageHeader(next_page_, is_leaf ? kLeafPage : kBranchPage,
                   node.elements.size(), pages, &pages_);
  size_t data = pages_.size() + node.elements.size() * kElementBytes;
  for (const Element& element : node.elements) {
    const auto distance = static_cast<uint32_t>(data - pages_.size());
    if (is_leaf) AppendLittleEndian(element.flags, &pages_);
    AppendLittleEndian(distance, &pages_);
    AppendLittleEndian(static_cast<uint32_t>(element.key.size()), &pages_);
    if (is_leaf) {
      AppendLittleEndian(static_cast<uint32_t>(element.value.size()), &pages_);
    } else {
      AppendLittleEndian(element.child, &pages_);
    }
    data += element.key.size() + element.value.size();
  }
  for (const Element& element : node.elements) {
    absl::StrAppend(&pages_, element.key, element.value);
  }
  JACO_CHECK(pages_.size() == begin + node.bytes);
  pages_.resize(begin + pages * kPageBytes);
  return std::exchange(next_page_, next_page_ + pages);
}

}  // namespace jaco::kv::bolt
