// Signs a request to S3, by AWS Signature Version 4.
#pragma once

#include "admin/http_call.h"
#include "time/instant.h"

namespace distkv::backup {

struct S3Login {
    std::string key_id;
    std::string secret;
    std::string token;  // Only temporary keys have one.
    std::string region;
};

// Writes each byte as %XX, except letters, digits and "-._~".
std::string s3_escaped(std::string_view text);

// Adds the header fields. The question must have its host, and no fields yet. Its target must be
// canonical: escaped as above, with the parameters in order and each with a '='.
void sign_for_s3(admin::HttpQuestion& question, const S3Login& login, WallTime now);

}  // namespace distkv::backup
