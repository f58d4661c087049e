// Tests the parts of rooms that rooms_model_test.cc does not cover: names, emoji, mentions, limits, the
// effects of deleting an account, and search queries.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "chat/model/account_names.h"
#include "chat/model/text_normalization.h"
#include "chat/search/search_index.h"
#include "tests/chat/chat_harness.h"
#include "tests/support/read_file_or_empty.h"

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
  EXPECT_EQ(find_mentions("@Ann, a@b.org x.org/@c `@d` ```\n@e\n``` (@f.g) ` 你好@h @"),
            (Texts{"ann", "f.g", "h"}));
}

class Rooms : public ::testing::Test {
 protected:
  Rooms() { harness_.apply_as<JoinOrLeave>(bob_, room_, true); }
  RoomId create(const testing::User& user, const char* name, bool by_invitation = false,
                bool hides_past = false) {
    return RoomId(harness_.apply_as<CreateRoom>(user, *check_room_name(name), "", by_invitation, hides_past)
                      .position.value());
  }
  MessageId post(const testing::User& user, const std::string& body) {
    return harness_.send_to_room(user, room_, body).message.id;
  }
  Verdict change(const testing::User& user, MessageId id, MessageChange kind, const std::string& text = {}) {
    return harness_.apply_as<ChangeMessage>(user, id, kind, text).verdict;
  }
  RoomView view(const testing::User& user) { return *harness_.read().room(user.id, room_, {}); }
  // Returns the bodies of all hits, fetched one per page. After an error, returns only the error's reason.
  Texts search(const testing::User& user, const std::string& input) {
    Reader& reader = harness_.read();
    auto progress = index_->advance(reader);
    for (int step = 1; step < 5 && progress != SearchIndex::Progress::complete; ++step) {
      progress = index_->advance(reader);
    }
    EXPECT_TRUE(progress.has_value() && *progress != SearchIndex::Progress::behind)
        << "the search index has not caught up with the state";
    const auto query = parse_search(input, 60);
    Texts bodies;
    PageRequest request{.page_size = 1};
    do {
      const auto page =
          query ? index_->find(reader, user.id, *query, request) : std::unexpected(query.error());
      if (!page) {
        return {page.error().reason};
      }
      std::ranges::for_each(page->items, [&](const SearchHit& hit) { bodies.push_back(hit.message.body); });
      request.page_token = page->next_page_token;
    } while (!request.page_token.empty());
    return bodies;
  }

  testing::ChatHarness harness_;
  testing::User admin_ = harness_.create_account("admin");
  testing::User ann_ = harness_.create_account("ann");
  testing::User bob_ = harness_.create_account("b.o-b");
  RoomId room_ = create(ann_, "Große Runde");
  const std::string file_ = harness_.path() + ".search";
  std::optional<SearchIndex> index_{file_};
};

TEST_F(Rooms, SearchSkipsOthersMessagesAndDoesNotMatchInternalTags) {
  post(ann_, "plan one");
  for (int i = 0; i < 400; ++i) {
    harness_.send(ann_, admin_, "secret plan");
  }
  post(ann_, "plan two");
  EXPECT_EQ(search(bob_, "plan"), (Texts{"plan two", "plan one"}));
  EXPECT_EQ(index_->find(harness_.read(), bob_.id, *parse_search("secret", 0), {})->next_page_token, "");
  EXPECT_EQ(search(bob_, "_c" + std::to_string(room_.value())), Texts());
}

TEST_F(Rooms, OnlyOwnersCanMentionAllAndARoomKeepsAnOwner) {
  post(bob_, "@all");
  post(ann_, "@ALL and @b.o-b");
  post(ann_, "Ask @b.o-b.");
  EXPECT_EQ(view(ann_).mention_count, 0U);
  EXPECT_EQ(view(bob_).mention_count, 2U);
  EXPECT_EQ(
      harness_.apply_as<ChangeMembers>(ann_, room_, MemberChange::make_member, std::vector{ann_.id}).verdict,
      Verdict::last_owner);
  create(ann_, "hidden", true);
  harness_.delete_account(ann_);
  harness_.sweep_all();
  EXPECT_TRUE(view(bob_).membership->is_owner);
  EXPECT_EQ(view(bob_).room.member_count, 1U);
  EXPECT_EQ(harness_.apply_as<CreateRoom>(bob_, *check_room_name("hidden")).verdict, Verdict::done);
}

TEST_F(Rooms, OnlyAnAdminCanJoinAnEmptyArchivedRoom) {
  harness_.apply_as<UpdateRoom>(ann_, room_, std::nullopt, std::nullopt, std::nullopt, true);
  harness_.apply_as<ChangeMembers>(ann_, room_, MemberChange::remove, std::vector{ann_.id, bob_.id});
  EXPECT_EQ(harness_.apply_as<JoinOrLeave>(bob_, room_, true).verdict, Verdict::not_admin);
  EXPECT_EQ(harness_.apply_as<JoinOrLeave>(admin_, room_, true).verdict, Verdict::done);
}

TEST_F(Rooms, LimitsEditsReactionsPinsAndTheEditWindow) {
  const MessageId id = post(bob_, "first");
  for (std::size_t count = 0; count <= 50; ++count) {
    EXPECT_EQ(change(bob_, id, MessageChange::edit, std::to_string(count)),
              count < 20 ? Verdict::done : Verdict::too_many_edits);
    EXPECT_EQ(change(bob_, id, MessageChange::react, std::to_string(count)),
              count < 20 ? Verdict::done : Verdict::too_many_reactions);
    EXPECT_EQ(change(bob_, post(bob_, "pin"), MessageChange::pin),
              count < 50 ? Verdict::done : Verdict::too_many_pins);
  }
  harness_.timestamp().wall_unix_ms += base::kEditTime_ms + 1;
  EXPECT_EQ(change(bob_, id, MessageChange::retract), Verdict::edit_window_expired);
  EXPECT_EQ(change(ann_, id, MessageChange::retract), Verdict::done);
  EXPECT_FALSE(harness_.dump_state().contains("first"));
}

TEST_F(Rooms, InvisibleMessageCannotBeQuotedOrChanged) {
  const MessageId secret = harness_.send(ann_, admin_, "secret");
  for (const testing::User& user : {ann_, bob_}) {
    const MessageId reply = harness_.send_to_room(user, room_, "what?", secret).message.id;
    EXPECT_FALSE(harness_.read().message(bob_.id, reply)->message.details);
  }
  EXPECT_EQ(change(bob_, secret, MessageChange::pin), Verdict::no_such_message);
  EXPECT_FALSE(harness_.read().message(bob_.id, secret));
  change(ann_, secret, MessageChange::edit, "other");
  harness_.delete_messages(ann_, {secret});
  harness_.delete_messages(admin_, {secret});
  harness_.sweep_all();
  EXPECT_FALSE(harness_.dump_state().contains("secret"));
}

TEST_F(Rooms, FindsUsersByAccountNameOrDisplayName) {
  harness_.apply_as<SetProfile>(ann_, *check_display_name("Søren Müller-Łęcki"));
  for (const auto& [input, name] :
       {std::pair("soren.mul", "ann"), {"MULLER lecki", "ann"}, {"@Ann", "ann"}, {"Bob", "b.o-b"}}) {
    EXPECT_THAT(harness_.read().search_profiles(input, {})->items,
                ::testing::ElementsAre(::testing::Field(&Profile::name, name)))
        << input;
  }
}

TEST_F(Rooms, SearchSupportsWordsPhrasesSendersRoomsAndDates) {
  const std::string first = "Das Café öffnet, 明日の会議";
  const std::string second = "öffnet das cafe OR not";
  post(ann_, first);  // Sent at 2027-01-15 09:00 in the searching user's time zone.
  harness_.timestamp().wall_unix_ms += 15LL * 3600 * 1000;
  harness_.send(bob_, ann_, second);
  EXPECT_EQ(search(ann_, "CAFE offn*"), (Texts{second, first}));
  for (const char* input : {"„café öffnet“", "会議", "from:@Ann", "cafe From: me", "in:\"#grosse runde\"",
                            "cafe before:2027-01-16"}) {
    EXPECT_EQ(search(ann_, input), Texts{first}) << input;
  }
  for (const char* input : {"OR (NOT", "\"cafe or", "in:@b.o-b", "after:2027-1-15"}) {
    EXPECT_EQ(search(ann_, input), Texts{second}) << input;
  }
  for (const char* input :
       {"", "***", "from:nobody", "in:nowhere", "before:24.12.2026", "before:2027-02-30"}) {
    EXPECT_EQ(search(ann_, input), Texts{"INVALID_QUERY"}) << input;
  }
  EXPECT_EQ(search(admin_, "cafe"), Texts());
}

TEST_F(Rooms, SearchFindsPhrasesAndPrefixesOfAnyWordLength) {
  const Texts words = {"of", "the", "then", "会"};
  Texts pairs;
  Texts bodies_sent;  // newest first
  for (const std::string& first : words) {
    for (const std::string& second : words) {
      pairs.push_back(first + ' ' + second);
      for (const std::string& third : words) {
        bodies_sent.insert(bodies_sent.begin(), pairs.back() + ' ' + third);
        post(ann_, bodies_sent.front());
      }
    }
  }
  // Add a message that contains the word pairs "of the" and "the 会", but not the whole phrase "of the 会". A
  // search for that phrase must not find it.
  bodies_sent.insert(bodies_sent.begin(), "of the then the 会");
  post(ann_, bodies_sent.front());
  const auto bodies_containing = [&bodies_sent](const std::string& part) {
    Texts found;
    std::ranges::copy_if(bodies_sent, std::back_inserter(found),
                         [&](const std::string& text) { return (' ' + text + ' ').contains(part); });
    return found;
  };
  for (const Texts& phrases : {pairs, bodies_sent}) {
    for (const std::string& phrase : phrases) {
      EXPECT_EQ(search(bob_, '"' + phrase + '"'), bodies_containing(' ' + phrase + ' ')) << phrase;
      EXPECT_EQ(search(bob_, '"' + phrase + "\"*"), bodies_containing(' ' + phrase)) << phrase;
    }
  }
}

TEST_F(Rooms, SearchFindsOnlyVisibleMessagesAndDropsDeletedText) {
  const RoomId late = create(ann_, "late", false, true);
  harness_.send_to_room(ann_, late, "word early");
  harness_.apply_as<JoinOrLeave>(bob_, late, true);
  harness_.delete_messages(bob_, {harness_.send(ann_, bob_, "word hidden")});
  const MessageId edited = post(ann_, "word doomed");
  const MessageId retracted = post(ann_, "word doomed");
  harness_.send(bob_, admin_, "word doomed");
  EXPECT_EQ(search(bob_, "word"), Texts(3, "word doomed"));
  change(ann_, edited, MessageChange::edit, "word new");
  change(ann_, retracted, MessageChange::retract);
  harness_.delete_account(admin_);
  EXPECT_EQ(search(bob_, "doomed"), Texts());
  harness_.sweep_all();
  EXPECT_EQ(search(bob_, "word"), Texts{"word new"});
  EXPECT_FALSE(index_->purge_step().value());
  index_.reset();
  EXPECT_FALSE(parley::testing::read_file_or_empty(file_).contains("doomed"));

  std::ofstream(file_) << std::string(8'192, 'x');
  index_.emplace(file_);
  const auto damaged = index_->advance(harness_.read());
  ASSERT_FALSE(damaged);
  EXPECT_THAT(damaged.error().message, ::testing::HasSubstr("rebuilds the index"));
  EXPECT_EQ(search(bob_, "new"), Texts{"word new"}) << "damaged";
  std::filesystem::remove(file_);
  EXPECT_EQ(search(bob_, "new"), Texts{"word new"}) << "deleted";
  EXPECT_TRUE(index_->has_file());
}

}  // namespace
}  // namespace parley::chat
