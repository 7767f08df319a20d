// The end of commands that go on until somebody ends them.

#ifndef JACO_CLI_IO_INTERRUPTION_H_
#define JACO_CLI_IO_INTERRUPTION_H_

#include <ostream>

#include "absl/strings/string_view.h"

namespace jaco::cmd {

// From now on SIGINT, unless it is ignored, ends this process at once with exit
// code 0. A reader that goes away, as `head`, ends it without a word.
void EndWellWhenInterrupted();

// From now on the first SIGINT, SIGTERM or SIGHUP, unless it is ignored, is
// only remembered, for a command that looks for it and ends in order; one that
// comes more than a second later ends this process. Until then it is the same
// one: a program that ends us tells our whole group, too.
void RememberInterruption();
// The signal that was remembered; 0: none.
int Interruption();

// Writes `text` and flushes; an interruption waits until that is done. False:
// nobody reads any more.
bool WriteWhole(std::ostream& out, absl::string_view text);

}  // namespace jaco::cmd

#endif  // JACO_CLI_IO_INTERRUPTION_H_
