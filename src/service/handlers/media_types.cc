#include "service/handlers/media_types.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/limits.h"
#include "base/text/ascii_case.h"
#include "base/text/trim_and_split.h"

namespace parley::service {
namespace {

constexpr auto kTypesByExtension = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{".3gp", "video/3gpp"},        {".aac", "audio/aac"},      {".aif", "audio/aiff"},
     {".aiff", "audio/aiff"},       {".amr", "audio/amr"},      {".avif", "image/avif"},
     {".caf", "audio/x-caf"},       {".csv", "text/csv"},       {".flac", "audio/flac"},
     {".gif", "image/gif"},         {".heic", "image/heic"},    {".htm", "text/html"},
     {".html", "text/html"},        {".jpeg", "image/jpeg"},    {".jpg", "image/jpeg"},
     {".json", "application/json"}, {".log", "text/plain"},     {".m4a", "audio/mp4"},
     {".m4b", "audio/mp4"},         {".m4v", "video/mp4"},      {".md", "text/markdown"},
     {".mka", "audio/matroska"},    {".mkv", "video/matroska"}, {".mov", "video/quicktime"},
     {".mp3", "audio/mpeg"},        {".mp4", "video/mp4"},      {".mpeg", "video/mpeg"},
     {".mpg", "video/mpeg"},        {".oga", "audio/ogg"},      {".ogg", "audio/ogg"},
     {".ogv", "video/ogg"},         {".opus", "audio/ogg"},     {".pdf", "application/pdf"},
     {".png", "image/png"},         {".svg", "image/svg+xml"},  {".txt", "text/plain"},
     {".wav", "audio/wav"},         {".weba", "audio/webm"},    {".webm", "video/webm"},
     {".webp", "image/webp"},       {".zip", "application/zip"}});

}  // namespace

std::string media_type_of(std::string_view declared_type, std::string_view name) {
  std::string type = base::to_lower_ascii(base::trimmed(declared_type.substr(0, declared_type.find(';'))));
  if (type.size() <= base::kMaxFileNameBytes && std::ranges::count(type, '/') == 1 &&
      type.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789/.+-_") == std::string::npos) {
    return type;
  }
  const auto* const found = std::ranges::find_if(
      kTypesByExtension,
      [lower = base::to_lower_ascii(name)](const auto& mapping) { return lower.ends_with(mapping.first); });
  return std::string(found == kTypesByExtension.end() ? "application/octet-stream" : found->second);
}

}  // namespace parley::service
