#include "jaco/base/unicode.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>

#include "absl/strings/strip.h"

namespace jaco {
namespace {

using Characters = std::u32string;

struct Decomposition {
  char32_t from;
  char32_t to[4];  // Padded with zeros.
};
struct Composition {
  char32_t first, second, to;
};
struct CombiningClass {
  char32_t character;
  uint8_t value;
};

#include "jaco/base/unicode_tables.inc"

constexpr char32_t kCharacterMax = 0x10ffff;

bool IsSurrogate(char32_t c) { return c >= 0xd800 && c < 0xe000; }

}  // namespace

std::optional<char32_t> TakeUtf8(absl::string_view* text) {
  constexpr char32_t kLeast[] = {0, 0x80, 0x800, 0x10000};
  const auto lead = static_cast<unsigned char>(text->front());
  const size_t more = lead < 0x80   ? 0
                      : lead < 0xc0 ? text->size()
                      : lead < 0xe0 ? 1
                      : lead < 0xf0 ? 2
                      : lead < 0xf8 ? 3
                                    : text->size();
  if (more >= text->size()) return std::nullopt;
  char32_t c = more == 0 ? lead : lead & (0x3fu >> more);
  for (size_t i = 1; i <= more; ++i) {
    const auto next = static_cast<unsigned char>((*text)[i]);
    if ((next & 0xc0) != 0x80) return std::nullopt;
    c = (c << 6) | (next & 0x3fu);
  }
  if (c < kLeast[more] || c > kCharacterMax || IsSurrogate(c)) {
    return std::nullopt;
  }
  text->remove_prefix(more + 1);
  return c;
}

namespace {

std::optional<Characters> FromUtf8(absl::string_view text) {
  Characters characters;
  while (!text.empty()) {
    const auto c = TakeUtf8(&text);
    if (!c) return std::nullopt;
    characters.push_back(*c);
  }
  return characters;
}

std::string ToUtf8(const Characters& characters) {
  std::string text;
  for (const char32_t c : characters) {
    const int more = c < 0x80 ? 0 : c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;
    constexpr unsigned kLead[] = {0, 0xc0, 0xe0, 0xf0};
    text.push_back(static_cast<char>(kLead[more] | (c >> (6 * more))));
    for (int i = more - 1; i >= 0; --i) {
      text.push_back(static_cast<char>(0x80 | ((c >> (6 * i)) & 0x3f)));
    }
  }
  return text;
}

// Decodes UTF-16. `high` is the offset, 0 or 1, of each unit's high byte.
std::optional<Characters> FromUtf16(absl::string_view bytes, size_t high) {
  if (bytes.size() % 2 != 0) return std::nullopt;
  Characters characters;
  for (size_t i = 0; i < bytes.size(); i += 2) {
    const char32_t unit =
        static_cast<char32_t>(static_cast<unsigned char>(bytes[i + high]) << 8 |
                              static_cast<unsigned char>(bytes[i + 1 - high]));
    const bool second = unit >= 0xdc00 && unit < 0xe000;
    const bool expected = !characters.empty() && characters.back() >= 0xd800 &&
                          characters.back() < 0xdc00;
    if (second != expected) return std::nullopt;
    if (second) {
      characters.back() =
          0x10000 + ((characters.back() - 0xd800) << 10) + (unit - 0xdc00);
    } else {
      characters.push_back(unit);
    }
  }
  const bool cut = !characters.empty() && IsSurrogate(characters.back());
  return cut ? std::nullopt : std::optional(std::move(characters));
}

// Detects UTF-16 without a byte order mark by the zero byte in every ASCII
// character. Returns the `high` argument for FromUtf16, or nullopt.
std::optional<size_t> Utf16Without(absl::string_view bytes) {
  if (bytes.empty() || bytes.size() % 2 != 0) return std::nullopt;
  for (const size_t high : {size_t{0}, size_t{1}}) {
    bool fits = true;
    for (size_t i = 0; i < bytes.size(); i += 2) {
      fits = fits && bytes[i + high] == '\0' && bytes[i + 1 - high] != '\0';
    }
    if (fits) return high;
  }
  return std::nullopt;
}

std::optional<Characters> Decode(absl::string_view bytes) {
  if (absl::ConsumePrefix(&bytes, "\xff\xfe")) return FromUtf16(bytes, 1);
  if (absl::ConsumePrefix(&bytes, "\xfe\xff")) return FromUtf16(bytes, 0);
  if (const auto high = Utf16Without(bytes)) return FromUtf16(bytes, *high);
  absl::ConsumePrefix(&bytes, "\xef\xbb\xbf");
  return FromUtf8(bytes);
}

uint8_t ClassOf(char32_t c) {
  const auto* const found = std::lower_bound(
      std::begin(kCombiningClasses), std::end(kCombiningClasses), c,
      [](const CombiningClass& row, char32_t key) {
        return row.character < key;
      });
  const bool known =
      found != std::end(kCombiningClasses) && found->character == c;
  return known ? found->value : 0;
}

// Hangul syllables are composed by a formula: The Unicode Standard, 3.12.
constexpr char32_t kSyllables = 0xac00, kLeads = 0x1100, kVowels = 0x1161,
                   kTails = 0x11a7;
constexpr char32_t kLeadCount = 19, kVowelCount = 21, kTailCount = 28;
constexpr char32_t kSyllableCount = kLeadCount * kVowelCount * kTailCount;

void AppendDecomposed(char32_t c, Characters* out) {
  if (c >= kSyllables && c < kSyllables + kSyllableCount) {
    const char32_t index = c - kSyllables;
    out->push_back(kLeads + index / (kVowelCount * kTailCount));
    out->push_back(kVowels + index / kTailCount % kVowelCount);
    if (index % kTailCount != 0) out->push_back(kTails + index % kTailCount);
    return;
  }
  const auto* const found = std::lower_bound(
      std::begin(kDecompositions), std::end(kDecompositions), c,
      [](const Decomposition& row, char32_t key) { return row.from < key; });
  if (found == std::end(kDecompositions) || found->from != c) {
    out->push_back(c);
    return;
  }
  for (const char32_t part : found->to) {
    if (part != 0) out->push_back(part);
  }
}

// Returns the composition of the two characters, or 0 if there is none.
char32_t Composed(char32_t first, char32_t second) {
  if (first >= kLeads && first < kLeads + kLeadCount && second >= kVowels &&
      second < kVowels + kVowelCount) {
    return kSyllables +
           ((first - kLeads) * kVowelCount + (second - kVowels)) * kTailCount;
  }
  if (first >= kSyllables && first < kSyllables + kSyllableCount &&
      (first - kSyllables) % kTailCount == 0 && second > kTails &&
      second < kTails + kTailCount) {
    return first + (second - kTails);
  }
  const auto* const found = std::lower_bound(
      std::begin(kCompositions), std::end(kCompositions),
      std::pair(first, second), [](const Composition& row, const auto& key) {
        return std::pair(row.first, row.second) < key;
      });
  const bool known = found != std::end(kCompositions) &&
                     found->first == first && found->second == second;
  return known ? found->to : 0;
}

// Sorts the combining marks of each base character by combining class.
void SortMarks(Characters* characters) {
  auto begin = characters->begin();
  while (begin != characters->end()) {
    if (ClassOf(*begin) == 0) {
      ++begin;
      continue;
    }
    const auto end = std::find_if(begin, characters->end(),
                                  [](char32_t c) { return ClassOf(c) == 0; });
    std::stable_sort(begin, end, [](char32_t a, char32_t b) {
      return ClassOf(a) < ClassOf(b);
    });
    begin = end;
  }
}

// Composes each character with the preceding base character, unless a character
// in between blocks it.
Characters Compose(const Characters& characters) {
  Characters result;
  std::optional<size_t> letter;
  int last_class = -1;  // Class of the last mark after `letter`, or -1.
  for (const char32_t c : characters) {
    const int own_class = ClassOf(c);
    const char32_t joined =
        letter && last_class < own_class ? Composed(result[*letter], c) : 0;
    if (joined != 0) {
      result[*letter] = joined;
      continue;
    }
    if (own_class == 0) letter = result.size();
    last_class = own_class == 0 ? -1 : own_class;
    result.push_back(c);
  }
  return result;
}

}  // namespace

absl::StatusOr<std::string> DecodeText(absl::string_view bytes) {
  const auto characters = Decode(bytes);
  if (!characters) {
    return absl::InvalidArgumentError(
        "the text is neither UTF-8 nor UTF-16: save it as UTF-8");
  }
  if (characters->find(U'\0') != Characters::npos) {
    return absl::InvalidArgumentError("there is a zero byte in the text");
  }
  return ToUtf8(*characters);
}

std::string ComposeText(absl::string_view text) {
  const auto characters = FromUtf8(text);
  if (!characters) return std::string(text);
  Characters decomposed;
  for (const char32_t c : *characters) AppendDecomposed(c, &decomposed);
  SortMarks(&decomposed);
  return ToUtf8(Compose(decomposed));
}

bool IsUtf8(absl::string_view text) {
  while (!text.empty()) {
    if (!TakeUtf8(&text).has_value()) return false;
  }
  return true;
}

size_t CountCharacters(absl::string_view text) {
  return static_cast<size_t>(std::count_if(
      text.begin(), text.end(),
      [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

}  // namespace jaco
