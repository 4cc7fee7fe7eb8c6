/* Any bytes, as a gRPC reply, give a result. Only a whole message can pass. */
#include "checks_int.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    HS_ASSERT(grpc_result(0, data, n) != HS_CHECK_PASSED || n >= 7);
    return 0;
}
