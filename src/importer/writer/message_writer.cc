#include "importer/writer/message_writer.h"

#include <fmt/format.h>

#include <utility>

#include "base/crc32c.h"
#include "base/limits.h"
#include "importer/history/message_limits.h"

namespace parley::importer {
namespace {

// A batch ends when its messages reach this total weight (see weight_of()), which is about 800 short
// messages. The limit bounds three things:
// - the size of a request;
// - how long a batch delays the messages that users send during the import;
// - the uploads that must be repeated after an interruption.
constexpr std::size_t kBatchWeight = 450'000;

// Estimates the work that a message causes, in units of one byte of text.
std::size_t weight_of(const Message& message) {
  constexpr std::size_t kRowWeight = 300;
  constexpr std::size_t kFileWeight = 10'000;
  constexpr std::size_t kFileBytesPerUnit = 50;
  std::size_t weight = kRowWeight + 4 * message.key.size() + message.text.size();
  for (const auto& [emoji, people] : message.reactions) {
    weight += kRowWeight * people.size();
  }
  for (const EarlierText& earlier : message.extras.earlier_texts) {
    weight += kRowWeight + earlier.text.size();
  }
  for (const File& file : message.files) {
    weight += kFileWeight + file.size_bytes / kFileBytesPerUnit;
  }
  return weight;
}

// Returns a checksum of what can change after a message was sent: the time of its last edit, its pin, its
// retraction and the number of reactions with each emoji. The text is left out, because the importer writes
// names into the text when it converts mentions. A renaming would otherwise make an unedited message look
// changed.
//
// The result is 0 for a message without edits, pin, retraction or reactions. That saves space, because SQLite
// needs no bytes for the value 0.
std::uint32_t fingerprint_of(const Message& message) {
  std::string changes = message.edited_at_unix_us == 0 ? "" : std::to_string(message.edited_at_unix_us);
  changes += message.is_pinned ? " pinned" : "";
  changes += message.extras.is_retracted ? " retracted" : "";
  for (const auto& [emoji, people] : message.reactions) {
    changes += fmt::format(" {}{}", emoji, people.size());
  }
  return base::crc32c(changes);
}

// If the key names the message's author, replaces that name with the id of the author's account. A later
// import then still recognizes the message, even if its author has been renamed in the source chat meanwhile.
std::string message_import_key(std::string key, const WriterContext& context) {
  if (context.directory.message_keys_name_authors() && !key.empty()) {
    const std::size_t start = key.find(':') + 1;
    const std::size_t length = key.find_first_of("#+", start) - start;
    if (const PersonId author = context.directory.find_person(key.substr(start, length)); !author.is_none()) {
      key.replace(start, length, chat::import_key_of(context.accounts.id_of(author)));
    }
  }
  return to_import_key(std::move(key));
}

std::uint64_t to_unix_ms(std::int64_t unix_us) { return static_cast<std::uint64_t>(unix_us / 1'000); }

chat::ImportedDetails details_of(const Message& message, const Accounts& accounts) {
  const MessageExtras& extras = message.extras;
  chat::ImportedDetails details{
      .thread_key = message.thread_key,
      .also_to_room = message.is_also_in_conversation,
      .quoted_key = extras.quoted_key,
      .edited_at_unix_ms = to_unix_ms(message.edited_at_unix_us),
      .is_retracted = extras.is_retracted,
      .is_pinned = message.is_pinned,
      .hidden_from = extras.hidden_from.is_none() ? chat::AccountId() : accounts.id_of(extras.hidden_from),
      .mentioned = accounts.mentioned_in(message.text)};
  for (const EarlierText& earlier : extras.earlier_texts) {
    details.earlier_texts.push_back({earlier.text, to_unix_ms(earlier.written_at_unix_us)});
  }
  for (const auto& [emoji, people] : message.reactions) {
    details.reactions.push_back({emoji, accounts.ids_of(people)});
  }
  return details;
}

// Returns the number of reactions that were dropped.
std::size_t drop_erased_reactions(chat::ImportedDetails& details, const Accounts& accounts) {
  std::size_t count = 0;
  for (chat::ImportedReaction& reaction : details.reactions) {
    count += std::erase_if(reaction.accounts, [&](chat::AccountId id) { return accounts.is_erased(id); });
  }
  std::erase_if(details.reactions,
                [](const chat::ImportedReaction& reaction) { return reaction.accounts.empty(); });
  return count;
}

}  // namespace

MessageWriter::MessageWriter(const WriterContext& context, Placement& placement, std::string title)
    : context_(context), placement_(placement), title_(std::move(title)), sender_(context, title_) {}

Status MessageWriter::add(Message message) {
  for (std::string* const key :
       {&message.key, &message.thread_key, &message.absent_thread_key, &message.extras.quoted_key}) {
    *key = message_import_key(std::move(*key), context_);
  }
  pending_weight_ += weight_of(message);
  pending_.push_back(std::move(message));
  return pending_weight_ >= kBatchWeight || pending_.size() == base::kMaxIdsPerRequest ? send_pending()
                                                                                       : Status();
}

Status MessageWriter::flush() {
  const Status sent = send_pending();
  return sent ? sender_.finish() : sent;
}

Status MessageWriter::send_pending() {
  const auto known = look_up_pending();
  if (!known) {
    return std::unexpected(known.error());
  }
  std::vector<chat::Command> commands;
  commands.reserve(pending_.size());
  for (Message& message : pending_) {
    if (skip(message, *known)) {
      continue;
    }
    auto command = to_command(std::move(message), *known);
    if (!command) {
      return std::unexpected(command.error());
    }
    commands.emplace_back(*std::move(command));
  }
  pending_.clear();
  pending_weight_ = 0;
  return commands.empty() ? Status() : sender_.send(std::move(commands));
}

Result<MessageWriter::KnownMessages> MessageWriter::look_up_pending() {
  if (previous_key_.empty()) {
    has_earlier_import_ = !placement_.parts().empty();
  }
  KnownMessages known;
  if (!has_earlier_import_) {
    return known;
  }
  std::vector<std::string> keys;
  for (const Message& message : pending_) {
    for (const std::string* const key :
         {&message.key, &message.thread_key, &message.absent_thread_key, &message.extras.quoted_key}) {
      if (!key->empty()) {
        keys.push_back(*key);
      }
    }
  }
  const auto items = context_.destination.look_up(placement_.message_scope(), keys);
  if (!items) {
    return std::unexpected(items.error());
  }
  for (std::size_t index = 0; index < keys.size(); ++index) {
    if (items->at(index).id != 0) {
      known.emplace(std::move(keys[index]), items->at(index));
    }
  }
  return known;
}

bool MessageWriter::skip(const Message& message, const KnownMessages& known) {
  if (const auto item = known.find(message.key); item != known.end()) {
    ++context_.counts.known_messages;
    if (item->second.fingerprint != fingerprint_of(message)) {
      context_.report.add(Reason::changed_since_import, "a message in " + title_);
    }
    return true;
  }
  if (placement_.is_deleted() || context_.accounts.is_erased(context_.accounts.id_of(message.author))) {
    context_.report.add(Reason::erased_content, title_);
    return true;
  }
  if (placement_.is_direct()) {
    const std::vector<chat::AccountId>& pair = placement_.participants();
    if (context_.accounts.is_deleted(
            context_.accounts.id_of(message.author) == pair.front() ? pair.back() : pair.front())) {
      context_.report.add(Reason::deleted_recipient, title_);
      return true;
    }
  }
  return false;
}

void MessageWriter::fit_to_part(Message& message, const KnownMessages& known) {
  const Placement::Part& part = placement_.parts().back();
  const auto drop_if_elsewhere = [&](std::string& key, Reason reason) {
    if (const auto item = known.find(key);
        item != known.end() && item->second.conversation != part.target.id) {
      key.clear();
      context_.report.add(reason, title_);
    }
  };
  if (known.contains(message.absent_thread_key)) {
    message.thread_key = message.absent_thread_key;
  } else if (!message.absent_thread_key.empty()) {
    context_.report.add(Reason::reply_without_thread, title_);
  }
  drop_if_elsewhere(message.thread_key, Reason::reply_without_thread);
  drop_if_elsewhere(message.extras.quoted_key, Reason::missing_quote);
  if (part.is_archive() && !std::exchange(message.extras.hidden_from, {}).is_none()) {
    context_.report.add(Reason::hidden_message_shown, title_);
  }
}

Result<std::vector<chat::FileId>> MessageWriter::copy_files(Message& message) {
  std::vector<chat::FileId> ids;
  for (const File& file : message.files) {
    const auto id = context_.files.copy(file, context_.accounts.id_of(message.author), context_.counts);
    if (!id) {
      return std::unexpected(id.error());
    }
    if (!id->is_none()) {
      ids.push_back(*id);
      continue;
    }
    const std::size_t size_without_note = message.text.size();
    note_skipped_file(message, file.name, Reason::download_skipped, context_.report);
    if (message.text.size() > base::kMaxBodyBytes) {
      message.text.resize(size_without_note);
    }
  }
  return ids;
}

Result<chat::ImportMessage> MessageWriter::to_command(Message message, const KnownMessages& known) {
  // If this is the first message to be written to the conversation, the code below locks the conversation.
  // Copy the message's files before locking, so that a failed download of these files leaves no lock behind.
  auto files = copy_files(message);
  if (!files) {
    return std::unexpected(files.error());
  }
  if (previous_key_.empty()) {
    if (const auto locked = placement_.lock_for(message); !locked) {
      return std::unexpected(locked.error());
    }
  }
  fit_to_part(message, known);
  chat::ImportedDetails details = details_of(message, context_.accounts);
  details.files = *std::move(files);
  context_.report.add(Reason::erased_content, title_, drop_erased_reactions(details, context_.accounts));
  return chat::ImportMessage{
      .key = message.key,
      .fingerprint = fingerprint_of(message),
      .scope = placement_.message_scope().conversation,
      .previous_key = std::exchange(previous_key_, message.key),
      .conversation = placement_.parts().back().target.id,
      .sender = context_.accounts.id_of(message.author),
      .sent_at_unix_ms = to_unix_ms(message.sent_at_unix_us),
      .body = std::move(message.text),
      .details = details == chat::ImportedDetails() ? std::nullopt : std::optional(std::move(details))};
}

}  // namespace parley::importer
