// Tests the parts of rooms that rooms_model_test.cc does not cover: names, emoji, mentions, limits, the
// effects of deleting an account, and search queries.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "chat/model/account_names.h"
#include "chat/model/text_normalization.h"
#include "chat/search/search_index.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

using Texts = std::vector<std::string>;

TEST(TextNormalization, RoomNameKeyIgnoresCaseSpacingAndUnicodeForm) {
  for (const auto& [one, other] : {std::pair("Küche", " #KU\u0308CHE\r\n"),
                                   {"Straße", "STRASSE"},
                                   {"ΟΔΟΣ", "οδος"},
                                   {"a b", "a\u00a0 \u200bb"},
                                   {"İzmir ılık", "izmir ILIK"},
                                   {"ＩＴ", "it"}}) {
    EXPECT_EQ(check_room_name(one)->key, check_room_name(other)->key) << one;
  }
  EXPECT_NE(check_room_name("schön")->key, check_room_name("schon")->key);
  EXPECT_EQ(check_room_name("\ufeff# 会議 ")->shown, "会議");
  for (const std::string& wrong : Texts{"", "#", "\u200b", "a\nb", "a\x1b[2J", std::string(65, 'x')}) {
    EXPECT_FALSE(check_room_name(wrong)) << wrong;
  }
}

TEST(TextNormalization, ReactionMustBeExactlyOneEmoji) {
  EXPECT_EQ(*check_emoji("\u2764"), *check_emoji("\u2764\ufe0f"));
  EXPECT_EQ(*check_emoji("👍\ufe0f"), "👍");
  for (const char* good : {"👍🏽", "🇩🇪", "👩\u200d👩\u200d👧", "1\ufe0f\u20e3", "✅"}) {
    EXPECT_EQ(check_emoji(good).value_or(""), good);
  }
  for (const char* wrong : {"", "a", "👍👍", ":+1:", "ä"}) {
    EXPECT_FALSE(check_emoji(wrong)) << wrong;
  }
}

TEST(TextNormalization, AcceptsEmojiThatAreNotSymbolsOrAreNewerThanUtf8proc) {
  // The last three are from Emoji 15.1 and 17.0: head shaking, people wrestling, and ballet dancer.
  for (const char* good : {"◾", "◽", "🙂\u200d↔\ufe0f", "🧑🏻\u200d\U0001faef\u200d🧑🏿", "🧑\u200d🩰"}) {
    EXPECT_EQ(check_emoji(good).value_or(""), good);
  }
  for (const std::string& plain : Texts{"‼", "⁉", "ℹ", "↔", "◻", "◼", "⤴", "⤵", "〰", "〽", "\U0001faef"}) {
    EXPECT_EQ(check_emoji(plain).value_or(""), check_emoji(plain + "\ufe0f").value()) << plain;
  }
  for (const char* wrong : {"◾◾", "\U0001faef\U0001faef", "👍\u200da", "→", "∑"}) {
    EXPECT_FALSE(check_emoji(wrong)) << wrong;
  }
}

TEST(Mentions, AreIgnoredInsideAddressesAndCode) {
  EXPECT_EQ(mentions_in("@Ann, a@b.org x.org/@c `@d` ```\n@e\n``` (@f.g) ` 你好@h @"),
            (Texts{"ann", "f.g", "h"}));
}

class Rooms : public ::testing::Test {
 protected:
  Rooms() { world_.act<JoinOrLeave>(bob_, room_, true); }
  RoomId create(const testing::User& user, const char* name, bool by_invitation = false,
                bool hides_past = false) {
    return RoomId(
        world_.act<CreateRoom>(user, *check_room_name(name), "", by_invitation, hides_past).position.value());
  }
  MessageId say(const testing::User& user, const std::string& body) {
    return world_.say(user, room_, body).message.id;
  }
  Verdict change(const testing::User& user, MessageId id, MessageChange how, const std::string& text = {}) {
    return world_.act<ChangeMessage>(user, id, how, text).verdict;
  }
  RoomView view(const testing::User& user) { return *world_.read().room(user.id, room_, {}); }
  // Returns the bodies of all hits, fetched one per page. After an error, returns only the error's reason.
  Texts search(const testing::User& user, const std::string& typed) {
    Reader& reader = world_.read();
    for (int step = 0; step < 5 && index_->follow(reader) != SearchIndex::Progress::complete; ++step) {
    }
    const auto query = parse_search(typed, 60);
    Texts bodies;
    PageRequest wanted{.page_size = 1};
    do {
      const auto page =
          query ? index_->find(reader, user.id, *query, wanted) : std::unexpected(query.error());
      if (!page) {
        return {page.error().reason};
      }
      std::ranges::for_each(page->items, [&](const Hit& hit) { bodies.push_back(hit.message.body); });
      wanted.page_token = page->next_page_token;
    } while (!wanted.page_token.empty());
    return bodies;
  }

  testing::World world_;
  testing::User admin_ = world_.create("admin");
  testing::User ann_ = world_.create("ann");
  testing::User bob_ = world_.create("b.o-b");
  RoomId room_ = create(ann_, "Große Runde");
  const std::string file_ = world_.path() + ".search";
  std::optional<SearchIndex> index_{file_};
};

TEST_F(Rooms, SearchSkipsOthersMessagesAndDoesNotMatchInternalTags) {
  say(ann_, "plan one");
  for (int i = 0; i < 400; ++i) {
    world_.send(ann_, admin_, "secret plan");
  }
  say(ann_, "plan two");
  EXPECT_EQ(search(bob_, "plan"), (Texts{"plan two", "plan one"}));
  EXPECT_EQ(index_->find(world_.read(), bob_.id, *parse_search("secret", 0), {})->next_page_token, "");
  EXPECT_EQ(search(bob_, "_c" + std::to_string(room_.value())), Texts());
}

TEST_F(Rooms, OnlyOwnersCanMentionAllAndARoomKeepsAnOwner) {
  say(bob_, "@all");
  say(ann_, "@ALL and @b.o-b");
  say(ann_, "Ask @b.o-b.");
  EXPECT_EQ(view(ann_).mention_count, 0U);
  EXPECT_EQ(view(bob_).mention_count, 2U);
  EXPECT_EQ(world_.act<ChangeMembers>(ann_, room_, MemberChange::make_member, std::vector{ann_.id}).verdict,
            Verdict::last_owner);
  create(ann_, "hidden", true);
  world_.erase_account(ann_);
  world_.sweep_all();
  EXPECT_TRUE(view(bob_).seat->is_owner);
  EXPECT_EQ(view(bob_).room.member_count, 1U);
  EXPECT_EQ(world_.act<CreateRoom>(bob_, *check_room_name("hidden")).verdict, Verdict::done);
}

TEST_F(Rooms, OnlyAnAdminCanJoinAnEmptyArchivedRoom) {
  world_.act<UpdateRoom>(ann_, room_, std::nullopt, std::nullopt, std::nullopt, true);
  world_.act<ChangeMembers>(ann_, room_, MemberChange::remove, std::vector{ann_.id, bob_.id});
  EXPECT_EQ(world_.act<JoinOrLeave>(bob_, room_, true).verdict, Verdict::not_admin);
  EXPECT_EQ(world_.act<JoinOrLeave>(admin_, room_, true).verdict, Verdict::done);
}

TEST_F(Rooms, LimitsEditsReactionsPinsAndTheEditWindow) {
  const MessageId id = say(bob_, "first");
  for (std::size_t count = 0; count <= 50; ++count) {
    EXPECT_EQ(change(bob_, id, MessageChange::edit, std::to_string(count)),
              count < 20 ? Verdict::done : Verdict::too_many_edits);
    EXPECT_EQ(change(bob_, id, MessageChange::react, std::to_string(count)),
              count < 20 ? Verdict::done : Verdict::too_many_reactions);
    EXPECT_EQ(change(bob_, say(bob_, "pin"), MessageChange::pin),
              count < 50 ? Verdict::done : Verdict::too_many_pins);
  }
  world_.stamp().wall_unix_ms += base::kEditTime_ms + 1;
  EXPECT_EQ(change(bob_, id, MessageChange::retract), Verdict::too_late);
  EXPECT_EQ(change(ann_, id, MessageChange::retract), Verdict::done);
  EXPECT_FALSE(world_.dumped().contains("first"));
}

TEST_F(Rooms, InvisibleMessageCannotBeQuotedOrChanged) {
  const MessageId secret = world_.send(ann_, admin_, "secret");
  for (const testing::User& user : {ann_, bob_}) {
    const MessageId reply = world_.say(user, room_, "what?", secret).message.id;
    EXPECT_FALSE(world_.read().message(bob_.id, reply)->message.details);
  }
  EXPECT_EQ(change(bob_, secret, MessageChange::pin), Verdict::no_such_message);
  EXPECT_FALSE(world_.read().message(bob_.id, secret));
  change(ann_, secret, MessageChange::edit, "other");
  world_.erase(ann_, {secret});
  world_.erase(admin_, {secret});
  world_.sweep_all();
  EXPECT_FALSE(world_.dumped().contains("secret"));
}

TEST_F(Rooms, FindsUsersByAccountNameOrDisplayName) {
  world_.act<SetProfile>(ann_, *check_display_name("Søren Müller-Łęcki"));
  for (const auto& [typed, name] :
       {std::pair("soren.mul", "ann"), {"MULLER lecki", "ann"}, {"@Ann", "ann"}, {"Bob", "b.o-b"}}) {
    EXPECT_THAT(world_.read().people(typed, {})->items,
                ::testing::ElementsAre(::testing::Field(&Profile::name, name)))
        << typed;
  }
}

TEST_F(Rooms, SearchSupportsWordsPhrasesSendersRoomsAndDates) {
  const std::string first = "Das Café öffnet, 明日の会議";
  const std::string second = "öffnet das cafe OR not";
  say(ann_, first);  // Sent at 2027-01-15 09:00 in the searching user's time zone.
  world_.stamp().wall_unix_ms += 15LL * 3600 * 1000;
  world_.send(bob_, ann_, second);
  EXPECT_EQ(search(ann_, "CAFE offn*"), (Texts{second, first}));
  for (const char* typed : {"„café öffnet“", "会議", "from:@Ann", "cafe From: me", "in:\"#grosse runde\"",
                            "cafe before:2027-01-16"}) {
    EXPECT_EQ(search(ann_, typed), Texts{first}) << typed;
  }
  for (const char* typed : {"OR (NOT", "\"cafe or", "in:@b.o-b", "after:2027-1-15"}) {
    EXPECT_EQ(search(ann_, typed), Texts{second}) << typed;
  }
  for (const char* typed :
       {"", "***", "from:nobody", "in:nowhere", "before:24.12.2026", "before:2027-02-30"}) {
    EXPECT_EQ(search(ann_, typed), Texts{"INVALID_QUERY"}) << typed;
  }
  EXPECT_EQ(search(admin_, "cafe"), Texts());
}

TEST_F(Rooms, SearchFindsPhrasesAndPrefixesOfAnyWordLength) {
  const Texts words = {"of", "the", "then", "会"};
  Texts pairs;
  Texts said;  // newest first
  for (const std::string& first : words) {
    for (const std::string& second : words) {
      pairs.push_back(first + ' ' + second);
      for (const std::string& third : words) {
        said.insert(said.begin(), pairs.back() + ' ' + third);
        say(ann_, said.front());
      }
    }
  }
  // Contains both word pairs of "of the 会", but not that phrase.
  said.insert(said.begin(), "of the then the 会");
  say(ann_, said.front());
  const auto with = [&said](const std::string& part) {
    Texts found;
    std::ranges::copy_if(said, std::back_inserter(found),
                         [&](const std::string& text) { return (' ' + text + ' ').contains(part); });
    return found;
  };
  for (const Texts& phrases : {pairs, said}) {
    for (const std::string& phrase : phrases) {
      EXPECT_EQ(search(bob_, '"' + phrase + '"'), with(' ' + phrase + ' ')) << phrase;
      EXPECT_EQ(search(bob_, '"' + phrase + "\"*"), with(' ' + phrase)) << phrase;
    }
  }
}

TEST_F(Rooms, SearchFindsOnlyVisibleMessagesAndDropsDeletedText) {
  const RoomId late = create(ann_, "late", false, true);
  world_.say(ann_, late, "word early");
  world_.act<JoinOrLeave>(bob_, late, true);
  world_.erase(bob_, {world_.send(ann_, bob_, "word hidden")});
  const MessageId edited = say(ann_, "word doomed");
  const MessageId retracted = say(ann_, "word doomed");
  world_.send(bob_, admin_, "word doomed");
  EXPECT_EQ(search(bob_, "word"), Texts(3, "word doomed"));
  change(ann_, edited, MessageChange::edit, "word new");
  change(ann_, retracted, MessageChange::retract);
  world_.erase_account(admin_);
  EXPECT_EQ(search(bob_, "doomed"), Texts());
  world_.sweep_all();
  EXPECT_EQ(search(bob_, "word"), Texts{"word new"});
  index_.reset();
  EXPECT_FALSE(testing::dump(file_).contains("doomed"));

  std::ofstream(file_) << std::string(8'192, 'x');
  index_.emplace(file_);
  EXPECT_EQ(search(bob_, "new"), Texts{"word new"}) << "damaged";
  std::filesystem::remove(file_);
  EXPECT_EQ(search(bob_, "new"), Texts{"word new"}) << "deleted";
  EXPECT_TRUE(index_->has_file());
}

}  // namespace
}  // namespace parley::chat
