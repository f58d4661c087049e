// Describes a retention period, as in "Messages are kept for 30 days". Zero days means forever.
export function retentionLabel(days: number): string {
  if (days === 0) return 'forever';
  return days === 1 ? 'for 1 day' : `for ${days} days`;
}
