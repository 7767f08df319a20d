// Merges normalized values by the rules of the Compose specification.

#ifndef JACO_COMPOSE_LOADER_MERGE_H_
#define JACO_COMPOSE_LOADER_MERGE_H_

#include "jaco/compose/loader/schema.h"

namespace jaco::compose {

// Merges `later` into `base`. Values tagged !reset or !override replace those
// in `base` and keep their tags, so that they also apply if the result is
// merged into another value.
void Merge(Reading& reading, const Type& type, Value later, Value& base);

// Removes the values tagged !reset, and then all tags.
void ApplyTags(Value& value);

// Keeps the last of the items that have one identity, in the first one's place.
void RemoveDuplicates(const Type& type, Value& value);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_MERGE_H_
