#include "importer/writer/write_history.h"

#include <optional>
#include <set>
#include <utility>

#include "importer/writer/member_writer.h"
#include "importer/writer/message_writer.h"

namespace parley::importer {
namespace {

// Sets the picture of `room`, or the profile picture of `owner` if `room` is none. `owner` owns the new file
// in both cases. Skips a picture that an earlier import has set, and the profile picture of a deleted
// account.
Status write_picture(const WriterContext& context, const File& picture, chat::AccountId owner,
                     chat::RoomId room) {
  const auto known = context.destination.look_up_one(
      {chat::ImportKeyKind::picture},
      room.is_none() ? chat::import_key_of(owner) : chat::import_key_of(room));
  if (!known) {
    return std::unexpected(known.error());
  }
  if (known->id != 0 || (room.is_none() && context.accounts.is_deleted(owner))) {
    return {};
  }
  const auto file = context.files.copy(picture, owner, context.counts);
  if (!file) {
    return std::unexpected(file.error());
  }
  const auto result = context.destination.run(chat::ImportPicture{room, *file});
  return result ? Status() : std::unexpected(result.error());
}

Status write_profile_pictures(const WriterContext& context) {
  for (PersonId id(1); id.value() <= context.directory.people().size(); id = id.next()) {
    if (const std::optional<File>& picture = context.directory.at(id).picture) {
      if (const auto written = write_picture(context, *picture, context.accounts.id_of(id), {}); !written) {
        return std::unexpected(written.error());
      }
    }
  }
  return {};
}

// Writes one source conversation: its messages, then its members and its picture.
class ConversationWriter {
 public:
  ConversationWriter(const WriterContext& context, ConversationId id)
      : context_(context),
        id_(id),
        title_(context.directory.title(id)),
        placement_(context, id),
        messages_(context, placement_, title_),
        members_(context, placement_, id) {}

  [[nodiscard]] ConversationId id() const { return id_; }
  [[nodiscard]] const std::string& title() const { return title_; }

  Status begin() { return placement_.load(); }

  Status add(Message message) {
    // Do not pass an erased person's messages to observe(), because messages_.add() does not import them. In
    // a room that hides its past, observe() picks the first message that each member may see. That message is
    // later looked up in the destination, which works only if the message was imported.
    if (!context_.accounts.is_erased(context_.accounts.id_of(message.author))) {
      members_.observe(message);
    }
    return messages_.add(std::move(message));
  }

  Status finish() {
    Status done = messages_.flush();
    if (done && placement_.parts().empty()) {
      done = placement_.create_empty();
    }
    for (const Placement::Part& part : placement_.parts()) {
      done = done && !part.is_deleted ? finish_part(part) : done;
    }
    return done;
  }

 private:
  Status finish_part(const Placement::Part& part) {
    Status done = members_.write(part);
    if (const Conversation& conversation = context_.directory.at(id_); done && conversation.picture) {
      // Every file must belong to an account, but an export does not say who uploaded a room's picture. So
      // assign the picture to one of the room's owners, or to a member if the room has no owner.
      const std::set<PersonId>& people =
          conversation.owners.empty() ? conversation.members : conversation.owners;
      if (people.empty()) {
        context_.report.add(Reason::unsupported, "picture of a room without members");
      } else {
        done = write_picture(context_, *conversation.picture, context_.accounts.id_of(*people.begin()),
                             part.target.id);
      }
    }
    return done && part.target.is_locked ? context_.destination.unlock(part.target.id) : done;
  }

  const WriterContext& context_;
  ConversationId id_;
  std::string title_;
  Placement placement_;
  MessageWriter messages_;
  MemberWriter members_;
};

Status write_conversations(History& history, const WriterContext& context, const WriteListener& on_progress) {
  std::optional<ConversationWriter> current;
  std::set<ConversationId> begun;
  const auto switch_to = [&](ConversationId id) {
    Status finished = current ? current->finish() : Status();
    begun.insert(id);
    return finished ? current.emplace(context, id).begin() : finished;
  };
  Status done = history.take_messages([&](Message message) -> Status {
    if (!current || current->id() != message.conversation) {
      if (const auto switched = switch_to(message.conversation); !switched) {
        return std::unexpected(switched.error());
      }
    }
    on_progress(current->title(), context.counts);
    return current->add(std::move(message));
  });
  // The remaining conversations have no messages.
  for (ConversationId id(1); done && id.value() <= context.directory.conversations().size(); id = id.next()) {
    done = begun.contains(id) ? Status() : switch_to(id);
  }
  if (done && current) {
    done = current->finish();
  }
  return done || !current ? done : std::unexpected(current->title() + ": " + done.error());
}

}  // namespace

Result<Counts> write_history(History& history, Accounts& accounts, FileCopier& files,
                             Destination& destination, const WriteListener& on_progress) {
  Counts counts;
  const WriterContext context{destination, history.directory(), accounts, files, counts, history.report()};
  Status done = accounts.write(context.directory, counts, context.report);
  if (done) {
    done = write_profile_pictures(context);
  }
  if (done) {
    done = write_conversations(history, context, on_progress);
  }
  return done ? Result<Counts>(counts) : std::unexpected(done.error());
}

}  // namespace parley::importer
