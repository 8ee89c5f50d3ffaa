# Prints the failed tests in the output of "dotnet test" in at most about 16,000 characters, because a log may be shown only by its end.
# The first failures share most of that space. A message that is too long keeps its beginning and its end.
BEGIN { budget = 10000; max_detailed = 5; max_named = 15; max_frames = 3; width = 500 }

function cut(line, columns) { return length(line) > columns ? substr(line, 1, columns - 3) "..." : line }

function print_message(test, space,    first, last, used) {
  for (first = 1; first <= lines[test] && used + length(message[test, first]) < space * 2 / 3; first++) {
    used += length(message[test, first]) + 1
    print message[test, first]
  }
  for (last = lines[test]; last >= first && used + length(message[test, last]) < space; last--)
    used += length(message[test, last]) + 1
  if (last >= first)
    printf "  ... %d lines are left out ...\n", last - first + 1
  while (++last <= lines[test])
    print message[test, last]
}

/^ +Failed [A-Za-z]+\./ { name[++count] = cut($0, 200); section = ""; next }
/^ +Error Message:/ { section = "message"; next }
/^ +Stack Trace:/ { section = "trace"; next }
/^ +(Standard (Output|Error) Messages:|Skipped )|^(Passed|Failed|Skipped)! |^Results File:/ { section = ""; next }
count > max_detailed { next }
section == "message" { message[count, ++lines[count]] = cut($0, width) }
section == "trace" && / at .*:line [0-9]+/ && frames[count]++ < max_frames {
  sub(/.*\//, "")
  trace[count] = trace[count] "    at " cut($0, 100) "\n"
}

END {
  for (test = 1; test <= count && test <= max_named; test++) {
    print name[test]
    print_message(test, budget / (count < max_detailed ? count : max_detailed))
    printf "%s", trace[test]
  }
  if (count > max_named)
    printf "  ... and %d more\n", count - max_named
}
