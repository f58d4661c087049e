// The values of the example in RFC 8291, section 5 and appendix A. Binary values are in base64url.
#pragma once

#include <string_view>

#include "web_push/subscription.h"

namespace parley::web_push::rfc_example {

inline constexpr std::string_view kEndpoint =
    "https://push.example.net/push/JzLQ3raZJfFBR0aqvOMsLrt54w4rJUsV";
inline constexpr std::string_view kBrowserPublicKey =
    "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
inline constexpr std::string_view kAuthSecret = "BTBZMqHH6r4Tts7J_aSIgg";
inline constexpr std::string_view kSenderPrivateKey = "yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw";
inline constexpr std::string_view kSenderPublicKey =
    "BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8";
inline constexpr std::string_view kSalt = "DGv6ra1nlYgDCS1FRnbzlw";
inline constexpr std::string_view kPlaintext = "When I grow up, I want to be a watermelon";
inline constexpr std::string_view kEncrypted =
    "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27ml"
    "mlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT"
    "pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN";

inline Subscription subscription() {
  return Subscription::parse(kEndpoint, kBrowserPublicKey, kAuthSecret).value();
}

}  // namespace parley::web_push::rfc_example
