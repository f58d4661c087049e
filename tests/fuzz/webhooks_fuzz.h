// The fuzz targets for the posts, replies, signing secrets and Slack markup (mrkdwn) that webhooks parse.
#pragma once

#include <string_view>

namespace parley {

// Parses the input as the body of a post to an incoming hook, as a bot's reply and as a signing secret.
void fuzz_webhook(std::string_view bytes);

void fuzz_mrkdwn(std::string_view bytes);

}  // namespace parley
