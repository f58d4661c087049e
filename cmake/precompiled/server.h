// The precompiled header for the layers that serve the API.
#pragma once

#include "logging.h"
#include "standard.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "node/api/chat_node.h"
#include "node/peer/peer_message.h"
#include "parley/v1/api.pb.h"
#include "service/service.h"
