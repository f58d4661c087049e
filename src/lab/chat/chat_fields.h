// Lists the fields of the chat's types for typed_json.h, so that a protocol's messages can contain them.
#pragma once

#include "lab/chat/chat_store.h"
#include "lab/chat/requests.h"
#include "lab/chat/typed_json.h"

namespace parley::lab {

PARLEY_LAB_JSON(Credentials, user, password)
PARLEY_LAB_JSON(ChatMessage, id, sender, recipient, text, is_read)

PARLEY_LAB_JSON(CreateAccount, account)
PARLEY_LAB_JSON(DeleteAccount, account)
PARLEY_LAB_JSON(LogIn, account)
PARLEY_LAB_JSON(ListAccounts, glob)
PARLEY_LAB_JSON(SendMessage, account, recipient, text)
PARLEY_LAB_JSON(ListMessages, account)
PARLEY_LAB_JSON(MarkRead, account, id)
PARLEY_LAB_JSON(DeleteMessage, account, id)

BOOST_DESCRIBE_ENUM(Refusal, invalid_argument, account_exists, no_such_account, wrong_password,
                    no_such_recipient, no_such_message)
PARLEY_LAB_JSON(Response, refusal, accounts, messages)

PARLEY_LAB_JSON(StoredAccount, user, password_hash)
PARLEY_LAB_JSON(StoredMessage, message, order)
PARLEY_LAB_JSON(ChatSnapshot, accounts, messages)

}  // namespace parley::lab
