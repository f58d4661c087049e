// The models of an open conversation and an open thread. The first view needs neither, so they are downloaded
// together with the views that show them. See ui/conversation_part.ts.
export { OpenThread } from './messages/thread_timeline';
export { ConversationTimeline } from './messages/timeline';
