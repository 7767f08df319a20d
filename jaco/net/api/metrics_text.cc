#include "jaco/net/api/metrics_text.h"

#include <boost/json.hpp>
#include <cmath>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

double SecondsOf(Duration duration) {
  return static_cast<double>(duration.nanoseconds()) / 1e9;
}

// Formats `value`. Integers such as log indexes keep all their digits.
std::string Number(double value) {
  constexpr double kExact = 1e15;
  if (std::floor(value) == value && std::fabs(value) < kExact) {
    return absl::StrCat(static_cast<int64_t>(value));
  }
  return absl::StrFormat("%.9g", value);
}

using Labels = std::vector<std::pair<std::string, std::string>>;

std::string LabelText(const Labels& labels) {
  std::string text;
  for (const auto& [name, value] : labels) {
    absl::StrAppend(&text, text.empty() ? "{" : ",", name, "=\"",
                    absl::StrReplaceAll(
                        value, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}),
                    "\"");
  }
  return text.empty() ? text : text + "}";
}

absl::string_view TypeOf(Metric::Kind kind) {
  switch (kind) {
    case Metric::Kind::kGauge:
      return "gauge";
    case Metric::Kind::kCounter:
      return "counter";
    case Metric::Kind::kHistogram:
      return "histogram";
  }
  return "untyped";
}

void AppendHistogram(const Metric& metric, std::string* text) {
  const DurationHistogram& histogram = metric.histogram;
  const auto append_bucket = [&](const std::string& bound, uint64_t count) {
    Labels labels = metric.labels;
    labels.emplace_back("le", bound);
    absl::StrAppend(text, metric.name, "_bucket", LabelText(labels), " ", count,
                    "\n");
  };
  for (size_t i = 0; i < DurationHistogram::kBounds.size(); ++i) {
    append_bucket(Number(SecondsOf(DurationHistogram::kBounds[i])),
                  histogram.CountUpTo(i));
  }
  append_bucket("+Inf", histogram.count());
  const std::string labels = LabelText(metric.labels);
  absl::StrAppend(text, metric.name, "_sum", labels, " ",
                  Number(SecondsOf(histogram.sum())), "\n", metric.name,
                  "_count", labels, " ", histogram.count(), "\n");
}

// ---- Nomad's format.

// Converts "jaco_raft_applied_index" to "jaco.raft.applied_index". Nomad's own
// names have three dots, and some have an underscore in their third part.
json::string NomadName(const std::string& name) {
  std::string dotted = name;
  for (const char* part : {"job_summary", "job_status", "blocked_evals"}) {
    const std::string start = absl::StrCat("nomad_nomad_", part, "_");
    if (!name.starts_with(start)) continue;
    return Text(
        absl::StrCat("nomad.nomad.", part, ".", name.substr(start.size())));
  }
  for (int dots = name.starts_with("nomad_") ? 3 : 2; dots > 0; --dots) {
    const size_t at = dotted.find('_');
    if (at != std::string::npos) dotted[at] = '.';
  }
  return Text(dotted);
}

json::object Named(const Metric& metric) {
  json::object labels;
  for (const auto& [name, value] : metric.labels) labels[name] = Text(value);
  return {{"Name", NomadName(metric.name)}, {"Labels", std::move(labels)}};
}

// Returns integers as JSON integers, so that they are printed without an
// exponent.
json::value JsonNumber(double value) {
  const auto whole = static_cast<int64_t>(value);
  return static_cast<double>(whole) == value ? json::value(whole)
                                             : json::value(value);
}

json::object Counter(const Metric& metric) {
  const int one = metric.value > 0 ? 1 : 0;
  json::object counter = Named(metric);
  counter["Count"] = static_cast<int64_t>(metric.value);
  counter["Sum"] = JsonNumber(metric.value);
  for (const char* key : {"Min", "Max", "Mean"}) counter[key] = one;
  for (const char* key : {"Rate", "Stddev"}) counter[key] = 0;
  return counter;
}

// Times are in milliseconds.
json::object Sample(const Metric& metric) {
  constexpr double kMillisecondsPerSecond = 1e3;
  const DurationHistogram& histogram = metric.histogram;
  const auto of = [](Duration duration) {
    return JsonNumber(SecondsOf(duration) * kMillisecondsPerSecond);
  };
  json::object sample = Named(metric);
  sample["Count"] = histogram.count();
  sample["Sum"] = of(histogram.sum());
  sample["Min"] = of(histogram.min());
  sample["Max"] = of(histogram.max());
  sample["Mean"] =
      histogram.count() == 0
          ? of(Duration())
          : of(histogram.sum() / static_cast<int64_t>(histogram.count()));
  for (const char* key : {"Rate", "Stddev"}) sample[key] = 0;
  return sample;
}

}  // namespace

std::string EncodePrometheus(const Metrics& metrics) {
  std::string text;
  absl::string_view last;
  for (const Metric& metric : metrics) {
    if (metric.name != last) {
      absl::StrAppend(&text, "# HELP ", metric.name, " ", metric.help,
                      "\n# TYPE ", metric.name, " ", TypeOf(metric.kind), "\n");
      last = metric.name;
    }
    if (metric.kind == Metric::Kind::kHistogram) {
      AppendHistogram(metric, &text);
    } else {
      absl::StrAppend(&text, metric.name, LabelText(metric.labels), " ",
                      Number(metric.value), "\n");
    }
  }
  return text;
}

std::string EncodeNomadMetrics(const Metrics& metrics, absl::Time now) {
  json::array gauges, counters, samples;
  for (const Metric& metric : metrics) {
    switch (metric.kind) {
      case Metric::Kind::kGauge: {
        json::object gauge = Named(metric);
        gauge["Value"] = JsonNumber(metric.value);
        gauges.push_back(std::move(gauge));
        break;
      }
      case Metric::Kind::kCounter:
        counters.push_back(Counter(metric));
        break;
      case Metric::Kind::kHistogram:
        samples.push_back(Sample(metric));
        break;
    }
  }
  return json::serialize(json::object{
      {"Counters", std::move(counters)},
      {"Gauges", std::move(gauges)},
      {"Points", json::array()},
      {"Samples", std::move(samples)},
      {"Timestamp", Text(absl::FormatTime("%Y-%m-%d %H:%M:%S +0000 UTC", now,
                                          absl::UTCTimeZone()))}});
}

}  // namespace jaco::net
