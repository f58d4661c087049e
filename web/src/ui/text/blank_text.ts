// Detects text with nothing visible in it. A message of only spaces, fillers or joiners (such as U+200B,
// U+3164 or U+2800) would appear as an empty bubble.

const kBlank = /^[\s\p{Cc}\p{Default_Ignorable_Code_Point}\u2800]*$/u;

export function isBlank(text: string): boolean {
  return kBlank.test(text);
}
