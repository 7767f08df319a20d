// The input is a filter expression.

#include <cstddef>
#include <cstdint>

#include "jaco/net/filter/filter.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::net::RowFilter filter({reinterpret_cast<const char*>(data), size});
  filter.Select(R"({"S":"a","N":1,"F":0.5,"B":true,"Z":null,"M":{"k":"v"},)"
                R"("L":["a",1,{"S":"b"},[]]},{})");
  return 0;
}
