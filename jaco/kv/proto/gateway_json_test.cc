#include "jaco/kv/proto/gateway_json.h"

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::etcd {
namespace {

using ::testing::HasSubstr;

std::string Json(const google::protobuf::Message& message) {
  std::string out;
  AppendGatewayJson(message, &out);
  return out;
}

template <typename Message>
absl::StatusOr<Message> Parse(absl::string_view json) {
  Message message;
  const absl::Status status = ParseGatewayJson(&json, &message);
  if (!status.ok()) return status;
  return message;
}

// Returns the parsed request without default values, or the error.
template <typename Message>
std::string Read(absl::string_view json) {
  const auto message = Parse<Message>(json);
  return message.ok() ? message->ShortDebugString()
                      : std::string(message.status().message());
}

// ---- Responses.

TEST(GatewayJsonTest, AnswersHaveTheNamesOfTheProto) {
  etcdserverpb::RangeResponse range;
  range.mutable_header()->set_cluster_id(UINT64_MAX);
  range.mutable_header()->set_revision(-5);
  auto* kv = range.add_kvs();
  kv->set_key("a");
  kv->set_create_revision(2);
  kv->set_value("\xff\xfe");
  range.add_kvs();
  range.set_more(true);
  range.set_count(3);
  EXPECT_EQ(Json(range),
            R"({"header":{"cluster_id":"18446744073709551615",)"
            R"("revision":"-5"},"kvs":[{"key":"YQ==","create_revision":"2",)"
            R"("value":"//4="},{}],"more":true,"count":"3"})");
  etcdserverpb::LeaseTimeToLiveResponse lease;
  lease.set_id(1);
  lease.set_ttl(2);
  lease.set_grantedttl(3);
  lease.add_keys("abc");
  EXPECT_EQ(Json(lease),
            R"({"ID":"1","TTL":"2","grantedTTL":"3","keys":["YWJj"]})");
  etcdserverpb::Member member;
  member.add_peerurls("http://a");
  EXPECT_EQ(Json(member), R"({"peerURLs":["http://a"]})");
}

TEST(GatewayJsonTest, DefaultsAreLeftOut) {
  etcdserverpb::TxnResponse txn;
  txn.mutable_header();
  txn.add_responses()->mutable_response_put();
  EXPECT_EQ(Json(txn), R"({"header":{},"responses":[{"response_put":{}}]})");
  mvccpb::Event event;
  event.mutable_kv()->set_key("a");
  EXPECT_EQ(Json(event), R"({"kv":{"key":"YQ=="}})");
  EXPECT_EQ(Json(etcdserverpb::RangeResponse()), "{}");
}

TEST(GatewayJsonTest, EnumsAreNamesAndSmallNumbersPlain) {
  mvccpb::Event event;
  event.set_type(mvccpb::Event::DELETE);
  EXPECT_EQ(Json(event), R"({"type":"DELETE"})");
  event.set_type(static_cast<mvccpb::Event::EventType>(7));
  EXPECT_EQ(Json(event), R"({"type":7})");
  etcdserverpb::HashResponse hash;
  hash.set_hash(1784617381);
  EXPECT_EQ(Json(hash), R"({"hash":1784617381})");
}

TEST(GatewayJsonTest, TextsAreEscaped) {
  etcdserverpb::WatchResponse watch;
  watch.set_cancel_reason("\"a\\b\"\n\x1f/<\xc3\xa4");
  EXPECT_EQ(Json(watch),
            "{\"cancel_reason\":\"\\\"a\\\\b\\\"\\u000a\\u001f/<\xc3\xa4\"}");
}

TEST(GatewayJsonTest, BytesOfAnyLengthComeBack) {
  for (const size_t size : {0, 1, 2, 3, 12287, 12288, 12289, 24577, 100'000}) {
    etcdserverpb::PutRequest put;
    for (size_t i = 0; i < size; ++i) {
      put.mutable_value()->push_back(static_cast<char>(i * i));
    }
    EXPECT_EQ(Json(put),
              size == 0 ? "{}"
                        : absl::StrCat("{\"value\":\"",
                                       absl::Base64Escape(put.value()), "\"}"));
    EXPECT_EQ(Parse<etcdserverpb::PutRequest>(Json(put))->value(), put.value());
  }
}

TEST(GatewayJsonTest, EveryMessageOfTheApiCanBeWritten) {
  for (const Method& method : Methods()) {
    for (const auto* type :
         {method.descriptor->input_type(), method.descriptor->output_type()}) {
      for (int i = 0; i < type->field_count(); ++i) {
        auto message = NewMessage(type);
        const auto* field = type->field(i);
        if (field->type() == google::protobuf::FieldDescriptor::TYPE_UINT32) {
          message->GetReflection()->SetUInt32(message.get(), field, 7);
        } else if (field->type() ==
                       google::protobuf::FieldDescriptor::TYPE_MESSAGE &&
                   !field->is_repeated()) {
          message->GetReflection()->MutableMessage(message.get(), field);
        } else {
          continue;
        }
        EXPECT_TRUE(absl::StartsWith(
            Json(*message), absl::StrCat("{\"", field->name(), "\":")));
      }
    }
  }
}

// ---- Requests.

TEST(GatewayJsonTest, NamesMayBeInCamelCase) {
  for (const char* json : {R"({"sort_order":"DESCEND","key":"YQ=="})",
                           R"({"sortOrder":2,"key":"YQ=="})"}) {
    EXPECT_EQ(Read<etcdserverpb::RangeRequest>(json),
              R"(key: "a" sort_order: DESCEND)");
  }
  EXPECT_EQ(Read<etcdserverpb::LeaseGrantRequest>(R"({"TTL":5,"ID":"7"})"),
            "TTL: 5 ID: 7");
  EXPECT_EQ(Read<etcdserverpb::MemberAddRequest>(R"({"peerURLs":["a","b"]})"),
            R"(peerURLs: "a" peerURLs: "b")");
}

TEST(GatewayJsonTest, NumbersMayBeStrings) {
  using Lease = etcdserverpb::LeaseRevokeRequest;
  EXPECT_EQ(Read<Lease>(R"({"ID":"-9223372036854775808"})"),
            "ID: -9223372036854775808");
  EXPECT_EQ(Read<Lease>(R"({"ID":9223372036854775807})"),
            "ID: 9223372036854775807");
  EXPECT_EQ(
      Read<etcdserverpb::MemberRemoveRequest>(R"({"ID":18446744073709551615})"),
      "ID: 18446744073709551615");
  for (const char* value :
       {"9223372036854775808", "\"9223372036854775808\"", "1e3", "5.0",
        "\"5.0\"", "\"\"", "\" 5\"", "\"x\"", "true", "{}", "[5]"}) {
    EXPECT_EQ(Read<Lease>(absl::StrCat("{\"ID\":", value, "}")),
              "invalid value for the field etcdserverpb.LeaseRevokeRequest.ID")
        << value;
  }
}

TEST(GatewayJsonTest, Base64HasPadding) {
  using Put = etcdserverpb::PutRequest;
  EXPECT_EQ(Read<Put>(R"({"key":"\/+8="})"), R"(key: "\377\357")");
  // base64(1) and Python insert line breaks.
  EXPECT_EQ(Read<Put>(R"({"key":"YW\nJj\r\n"})"), R"(key: "abc")");
  for (const char* value : {"YQ", "YQ=", "YQ==YQ==", "_-8=", "YQ..",
                            "Y===", "=", "YWJ j", "%%%%"}) {
    EXPECT_EQ(Read<Put>(absl::StrCat("{\"key\":\"", value, "\"}")),
              "invalid value for the field etcdserverpb.PutRequest.key, which "
              "must be base64")
        << value;
  }
}

TEST(GatewayJsonTest, UnknownFieldsAreIgnored) {
  EXPECT_EQ(Read<etcdserverpb::PutRequest>(
                R"({"x":[{"key":"?"},[1,2.5]],"key":"YQ==","y":{"key":{}},)"
                R"("z":1e99,"lease":null,"prev_kv":true,"u":"?","v":false})"),
            R"(key: "a" prev_kv: true)");
}

TEST(GatewayJsonTest, AnEmptyBodyIsAnEmptyMessage) {
  for (const char* json : {"", " \r\n", "{}", "null"}) {
    EXPECT_EQ(Read<etcdserverpb::StatusRequest>(json), "") << json;
  }
}

TEST(GatewayJsonTest, RequestsNest) {
  EXPECT_EQ(Read<etcdserverpb::TxnRequest>(
                R"({"compare":[{"key":"YQ==","result":"EQUAL","target":"MOD",)"
                R"("mod_revision":"0"}],"success":[{"requestPut":{"key":)"
                R"("YQ=="}},{"request_txn":{"failure":[{}]}}]})"),
            "compare { target: MOD key: \"a\" mod_revision: 0 } "
            "success { request_put { key: \"a\" } } "
            "success { request_txn { failure { } } }");
  std::string deep;
  for (int i = 0; i < 1000; ++i) deep += R"({"success":[{"request_txn":)";
  EXPECT_THAT(Read<etcdserverpb::TxnRequest>(deep), HasSubstr("not JSON"));
}

TEST(GatewayJsonTest, TransactionsNestAsDeeplyAsInGrpc) {
  etcdserverpb::TxnRequest txn;
  etcdserverpb::RequestOp* innermost = txn.add_success();
  for (int depth = 1; depth <= 50; ++depth) {
    innermost = innermost->mutable_request_txn()->add_success();
    innermost->mutable_request_put()->set_key("k");
    std::string json;
    AppendGatewayJson(txn, &json);
    absl::string_view body = json;
    etcdserverpb::TxnRequest parsed;
    const bool is_accepted = ParseGatewayJson(&body, &parsed).ok();
    ASSERT_EQ(is_accepted, parsed.ParseFromString(txn.SerializeAsString()))
        << depth;
  }
}

TEST(GatewayJsonTest, OfTwoValuesTheLastCounts) {
  EXPECT_EQ(Read<etcdserverpb::MemberAddRequest>(
                R"({"peerURLs":["a"],"peerURLs":["b"]})"),
            R"(peerURLs: "b")");
}

TEST(GatewayJsonTest, SeveralObjectsAreSeveralMessages) {
  absl::string_view body =
      "{\"create_request\":{\"key\":\"YQ==\"}} \n"
      "{\"create_request\":{\"watch_id\":\"5\"}}{\"progressRequest\":{}}\n";
  std::vector<std::string> messages;
  while (!IsGatewayJsonEnd(body)) {
    etcdserverpb::WatchRequest request;
    ASSERT_EQ(ParseGatewayJson(&body, &request), absl::OkStatus());
    messages.push_back(request.ShortDebugString());
  }
  EXPECT_THAT(messages, testing::ElementsAre(R"(create_request { key: "a" })",
                                             "create_request { watch_id: 5 }",
                                             "progress_request { }"));
}

TEST(GatewayJsonTest, RefusesOtherTexts) {
  for (const char* json : {"[]", "5", "\"x\"", "true", "{", "{\"key\":\"YQ==\"",
                           "{key:1}", "{\"key\":}", "x", "{\"a\":1,}", "}"}) {
    const auto request = Parse<etcdserverpb::PutRequest>(json);
    EXPECT_EQ(request.status().code(), absl::StatusCode::kInvalidArgument)
        << json;
  }
}

// ---- Errors and streams.

TEST(GatewayJsonTest, ErrorsHaveTwoShapes) {
  EXPECT_EQ(GatewayError(absl::InvalidArgumentError("etcdserver: key is not "
                                                    "provided")),
            R"({"error":"etcdserver: key is not provided",)"
            R"("message":"etcdserver: key is not provided","code":3})");
  EXPECT_EQ(GatewayStreamError(absl::UnavailableError("etcdserver: no leader")),
            R"({"error":{"grpc_code":14,"http_code":503,)"
            R"("message":"etcdserver: no leader",)"
            R"("http_status":"Service Unavailable"}})"
            "\n");
}

TEST(GatewayJsonTest, EachMessageOfAStreamIsALine) {
  etcdserverpb::WatchResponse watch;
  watch.set_created(true);
  EXPECT_EQ(GatewayStreamMessage(watch), "{\"result\":{\"created\":true}}\n");
}

TEST(GatewayJsonTest, CodesHaveAnHttpStatus) {
  const int expected[] = {200, 408, 500, 400, 504, 404, 409, 403, 429,
                          400, 409, 400, 501, 500, 503, 500, 401};
  for (int code = 0; code <= 16; ++code) {
    EXPECT_EQ(GatewayHttpStatus(static_cast<absl::StatusCode>(code)),
              expected[code])
        << code;
  }
}

}  // namespace
}  // namespace jaco::etcd
