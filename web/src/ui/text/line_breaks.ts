// Converts the line breaks of other programs to a newline: U+000B and U+2028 (PowerPoint and Word), U+2029 (the
// paragraph separator), U+0085 (mainframes), U+000C (printers), CR (old Macs) and CR LF (Windows).

const kLineBreak = /\r\n|[\r\v\f\u0085\u2028\u2029]/gu;

export function withLineBreaks(text: string): string {
  return text.replace(kLineBreak, '\n');
}
