// Detects the direction of text as browsers do for dir="auto": from its first letter, flag emoji or
// directional mark.

const kFirstLetter = /[\p{L}\u{1f1e6}-\u{1f1ff}\u061c\u200e\u200f]/u;
const kRightToLeft =
  /[\u061c\u200f\p{Script=Hebrew}\p{Script=Arabic}\p{Script=Syriac}\p{Script=Thaana}\p{Script=Nko}\p{Script=Samaritan}\p{Script=Mandaic}\p{Script=Adlam}\p{Script=Hanifi_Rohingya}]/u;

// Returns true if the last line of the text runs from right to left. Each line of a message has its own
// direction, and that of the last line decides on which side the message's time is shown.
export function endsRightToLeft(text: string): boolean {
  const lastLine = text.slice(text.lastIndexOf('\n') + 1);
  const letter = kFirstLetter.exec(lastLine) ?? kFirstLetter.exec(text);
  return letter !== null && kRightToLeft.test(letter[0]);
}
