// Returns a time zone in which midnight is at least six hours away, so that the browser's date does not change
// during a test.
export function daytimeZone(): string {
  const hour = new Date().getUTCHours();
  return hour >= 6 && hour < 18 ? 'UTC' : 'Etc/GMT+12';
}
