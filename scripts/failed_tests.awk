# Reads the output of `ctest --output-on-failure`. For each test that failed, prints its result line and its first
# failure message. If a test printed no failure message, for example because it timed out, prints its last lines.

BEGIN { excerpt_lines = 15 }

function print_excerpt(first, number) {
  if (!result) return
  print result
  first = first_failure ? first_failure : line_count - excerpt_lines + 1
  for (number = first; number < first + excerpt_lines && number <= line_count; number++) {
    if (number > 0) print "    " substr(lines[number], 1, 300)
  }
  result = ""
}

# A line of CTest's own ends the output of a test.
/^ *[0-9]+\/[0-9]+ +Test +#[0-9]+: / || /^ +Start +[0-9]+: / || /^[0-9]+% tests passed/ {
  print_excerpt()
  if (/\*\*\*/ && !/\*\*\*Skipped/) { result = $0; line_count = first_failure = 0 }
  next
}

result {
  lines[++line_count] = $0
  # These lines begin a failure message of GoogleTest and of Python's unittest.
  if (!first_failure && (/: Failure$/ || /^(FAIL|ERROR): /)) first_failure = line_count
}

END { print_excerpt() }
