// The part of the web app that shows a conversation. It holds both the views and their timelines, so that a view
// can open a timeline without waiting for a second download.
export * as timelines from '../model/timelines';
export { MainPane } from './conversation_pane';
