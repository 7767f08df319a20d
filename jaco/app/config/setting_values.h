// Parsers for the values of individual settings. Each sets `*out` and returns
// OK, or returns validation_failed with a message that includes the value.

#ifndef JACO_APP_CONFIG_SETTING_VALUES_H_
#define JACO_APP_CONFIG_SETTING_VALUES_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/config_host.h"
#include "jaco/base/logger.h"
#include "jaco/base/time.h"

namespace jaco::cmd {

// Returns a validation_failed error with `message`.
absl::Status InvalidValue(absl::string_view message);
// Returns `text` quoted, escaped and truncated to 80 bytes, for use in a
// message.
std::string QuotedValue(absl::string_view text);

// Returns the plain or typographic quote that `value` begins with, or an empty
// string.
absl::string_view QuoteAtBegin(absl::string_view value);

// Parses any non-empty text.
absl::Status ParseText(const std::string& value, std::string* out);

// Parses an absolute path. Rejects ~, $HOME and quotes with a specific message,
// because jacod would take them literally.
absl::Status ParsePath(const std::string& value, std::string* out);
// Like ParsePath, but resolves a relative path against the current directory.
// Used for flags and environment variables.
absl::Status ResolvePath(const std::string& value, const ConfigHost& host,
                         std::string* out);

// Parses the name of a server.
absl::Status ParseNodeName(const std::string& value, std::string* out);

// Parses a numeric listen address, ADDRESS:PORT. An empty host or * means all
// interfaces, localhost means 127.0.0.1, and the port defaults to
// `default_port`.
absl::Status ParseListenAddress(const std::string& value, uint16_t default_port,
                                std::string* out);
// Parses http:// or https://, followed by a listen address.
absl::Status ParseListenUrl(const std::string& value, uint16_t default_port,
                            bool* tls, std::string* host_port);

// Parses a host to advertise: a name, or a numeric address other than a
// wildcard.
absl::Status ParseHost(const std::string& value, std::string* out);
// Like ParseHost, with an optional port.
absl::Status ParseHostAndPort(const std::string& value, std::string* out);

// Parses a log level, ignoring case. Accepts "warning" for "warn".
absl::Status ParseLogLevel(const std::string& value, LogLevel* out);

// Parses true, yes, y, on or 1, and false, no, n, off or 0, ignoring case.
absl::Status ParseBool(const std::string& value, bool* out);

// Parses a decimal number from `min` to `max`.
absl::Status ParseNumber(const std::string& value, int64_t min, int64_t max,
                         int64_t* out);
absl::Status ParseMilliseconds(const std::string& value, int64_t min,
                               int64_t max, Duration* out);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTING_VALUES_H_
