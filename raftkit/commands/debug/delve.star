# raftkit's commands at Delve's prompt, in Starlark. They use the variables of worlds/go/source/probes.
# go_session.py appends own_files, the paths of the user's files.

# The values of Go's reflect.Kind.
ARRAY, MAP, POINTER, SLICE, STRING, STRUCT = "array", "map", "ptr", "slice", "string", "struct"
SCALARS = ["bool", "float32", "float64"] + [sign + "int" + bits for sign in ["", "u"] for bits in ["", "8", "16", "32", "64"]]

SCREEN_COLUMNS = 80
LONGEST_LIST = 7  # nextIndex has a number for each server
DEEPEST_STACK = 30
LOADED = {"FollowPointers": True, "MaxVariableRecurse": 2, "MaxStringLen": 16, "MaxArrayValues": LONGEST_LIST, "MaxStructFields": -1}

def main():
    # By default, Delve shows the entries of a log as addresses.
    if default_load_config().MaxVariableRecurse < 2:
        dlv_command("config max-variable-recurse 2")

def variable(expression):
    return eval(None, expression, LOADED).Variable

def value(expression):
    return variable(expression).Value

# -- Time --

def now_ns():
    if value("raftkit.Start") == 0:  # after `restart`, the program has not begun
        return 0
    now, clock = value("runtime.faketime"), value("runtime.raftkitClock")
    if clock.rate:  # the fault `clock` has struck; see raftkitTrueAt
        now = clock.since + (now - clock.shown) * 1000000 // clock.rate
    return (now - value("raftkit.Start")) // value("raftkit.plan.clockFactor")

def seconds(ns):
    micros = str(1000000 + ns // 1000 % 1000000)[1:]
    return "%d.%s%ss" % (ns // 1000000000, micros[:3], micros[3:].rstrip("0"))

def parse_time(text):
    for unit, digits in [("ms", 6), ("s", 9)]:
        whole, _, fraction = text.removeprefix("t=").removesuffix(unit).partition(".")
        if text.endswith(unit) and (whole + fraction).isdigit() and len(whole) < 10:
            return int(whole + (fraction + "0" * digits)[:digits], 10)
    return None

def command_time(args):
    """Shows the virtual time, and the server of this goroutine."""
    number = current_server()
    print("t=" + seconds(now_ns()) + ("" if number == None else " on " + name_of(number)))

def command_until(args):
    """Goes to a virtual time, later or earlier.

	until 2.4s
	until 850ms S1
	until

Stops before the first statement of your code from that time on; with S1, before the first one of that server. For an
earlier time, the seed runs again from its beginning. Breakpoints are kept, but do not stop the run on the way.
Without a time, it runs to the next statement of your code, for example after Ctrl-C or from inside labrpc."""
    words = args.split()
    ns = parse_time(words[0]) if words else 0
    server = parse_server(words[1]) if len(words) == 2 else -1
    if ns == None or server == None or len(words) > 2:
        print("Give a time, and optionally a server: until 2.4s, or until 850ms S1")
        return
    if has_exited() or (words and ns <= now_ns()):
        dlv_command("restart")
    for name, new in [("ns", ns), ("server", server), ("isSet", "true")]:
        set_expr(None, "raftkit.until." + name, str(new))
    enabled = [each.ID for each in breakpoints().Breakpoints if each.ID > 0 and not each.Disabled and not each.WatchExpr]
    for each in enabled:
        toggle_breakpoint(each)
    if dlv_command("continue") == None:
        set_expr(None, "raftkit.until.isSet", "false")  # a watchpoint or a panic may have come first
    else:
        print("The test has ended before that. `until` with an earlier time goes back.")
        dlv_command("restart")  # Delve enables no breakpoint without a process
    for each in enabled:
        toggle_breakpoint(each)

def has_exited():
    # Starlark cannot catch errors. Only dlv_command returns this one, and this command prints nothing.
    return dlv_command("set raftkit.until.isSet = false") != None

# -- Servers --

def name_of(number):
    first_clerk = value("raftkit.plan.firstClerk")
    return "C%d" % (number - first_clerk) if 0 < first_clerk and first_clerk <= number else "S%d" % number

def parse_server(text):
    digits = text.upper().removeprefix("S")
    return int(digits, 10) if digits.isdigit() and len(digits) < 10 else None

def owner_of(goroutine):
    if not value("%d < len(raftkit.owners) && raftkit.owners[%d] != nil" % (goroutine, goroutine)):
        return None
    return value("raftkit.owners[%d].number" % goroutine)

def current_server():
    goroutine = state().State.SelectedGoroutine
    return owner_of(goroutine.ID) if goroutine else None

def structs_by_type():
    """Returns, for each type such as raft.Raft, the title of each server and an expression for its struct."""
    found = {}
    for number in range(value("len(raftkit.Servers)")):
        server = "raftkit.Servers[%d]" % number
        if value(server + " == nil"):
            continue
        title = name_of(number) + (" (down)" if value("*" + server + ".isDown") else "")
        for kind in range(value("len(%s.Structs)" % server)):
            struct = "%s.Structs[%d]" % (server, kind)
            if value(struct + " != nil"):
                struct = "(*%s.(data))" % struct
                found.setdefault(variable(struct).Type.split("/")[-1], {})[title] = struct
    return found

def text_of(field):
    if field.Kind in SCALARS:  # Value would be a bare number; Delve's own text has the constant, as in "Leader (2)"
        return str(field).removeprefix("Variable<").removesuffix(">").partition(" (")[0]
    if field.Kind == STRING:
        return repr(field.Value)
    if field.Kind in (ARRAY, SLICE) and field.Len == len(field.Children) and all([each.Kind in SCALARS for each in field.Children]):
        return "[" + " ".join([text_of(each) for each in field.Children]) + "]"
    return "len %d" % field.Len if field.Kind in (ARRAY, SLICE, MAP) else None

def cells_of(struct, shown_types, prefix = ""):
    """Returns the texts of a struct's fields, and those of its parts, such as log.entries."""
    cells = {}
    package = struct.Type.rpartition(".")[0]
    for field in struct.Children:
        part = field.Children[0] if field.Kind == POINTER and len(field.Children) else field
        name = part.Type.split("/")[-1]
        if part.Kind != STRUCT:
            cells[prefix + field.Name] = None if "ClientEnd" in name else text_of(field)
        elif name.startswith("atomic."):
            cells[prefix + field.Name] = text_of(part.Children[-1]) if len(part.Children) else None
        elif not prefix and part.Type.startswith(package + ".") and name not in shown_types and not name.endswith(".Persister"):
            cells.update(cells_of(part, shown_types, field.Name + "."))
    return {name: text for name, text in cells.items() if text != None}

def padded(texts):
    width = max([len(text) for text in texts]) + 2
    return [text + " " * (width - len(text)) for text in texts]

def print_table(corner, columns):
    names = {name: None for cells in columns.values() for name in cells}.keys()
    heads = padded([corner] + names)
    rows = heads
    for title, cells in columns.items():
        column = padded([title] + [cells.get(name, "") for name in names])
        if rows != heads and len(rows[0] + column[0]) > SCREEN_COLUMNS + 2:
            print("\n".join([row.rstrip() for row in rows]) + "\n")
            rows = heads
        rows = [row + cell for row, cell in zip(rows, column)]
    print("\n".join([row.rstrip() for row in rows]))

def command_servers(args):
    """Shows the fields of all servers side by side, or one field in full.

	servers
	servers log"""
    found = structs_by_type()
    if not found:
        print("No Raft server has started yet.")
    elif args:
        print_field(args.strip(), found)
    else:
        for index, (name, structs) in enumerate(found.items()):
            if index:
                print()
            print_table(name, {title: cells_of(variable(struct), found) for title, struct in structs.items()})

def first_name(path):
    return path.replace("[", ".").partition(".")[0]

def owners_of(path, found):
    return [
        (title, struct)
        for structs in found.values()
        for title, struct in structs.items()
        if first_name(path) in [field.Name for field in variable(struct).Children]
    ]

def print_field(path, found):
    if path.startswith(first_name(path) + ".") and not owners_of(path, found):  # a receiver, as in rf.log
        path = path.partition(".")[2]
    name, owners = first_name(path), owners_of(path, found)
    depth = default_load_config().MaxVariableRecurse
    dlv_command("config max-variable-recurse %d" % max(depth, 4))  # down to the commands in a log
    for title, struct in owners:
        print(title + ":")
        dlv_command("print %s.%s" % (struct, path))
    dlv_command("config max-variable-recurse %d" % depth)
    if not owners:
        print("No server has a field %r. `servers` lists the fields." % name)

def command_threads(args):
    """Lists the goroutines of one server, each with its line in your code.

	threads
	threads S1

Without a server, it is that of this goroutine. `goroutine 25` switches to one, and `goroutines` lists those of the
network and the tester, too."""
    number = parse_server(args.strip()) if args else current_server()
    if args and number == None:
        print("Name a server: threads S1")
        return
    selected = state().State.SelectedGoroutine
    places = {}
    for goroutine in goroutines().Goroutines:
        if owner_of(goroutine.ID) == number and (number == None or not value("*raftkit.owners[%d].isDown" % goroutine.ID)):
            place = own_place(goroutine)
            if place:
                mark = "*" if selected and selected.ID == goroutine.ID else " "
                places.setdefault((mark, place), []).append(goroutine.ID)
    print("Goroutines %s in your code:%s" % ("without a server" if number == None else "of " + name_of(number), "" if places else " none"))
    for (mark, place), numbers in places.items():
        newest = [str(each) for each in sorted(numbers, reverse = True)]
        print("%s goroutine %s  %s" % (mark, newest[0], place))
        if len(newest) > 1:
            print("    and %d more: %s%s" % (len(newest) - 1, " ".join(newest[1:9]), " ..." if len(newest) > 9 else ""))

def own_place(goroutine):
    called = ""
    for depth, frame in enumerate(stacktrace(goroutine.ID, DEEPEST_STACK).Locations):
        function = frame.Function.Name_.split("/")[-1] if frame.Function else "?"
        if frame.File in own_files:
            waits = ", waits in %s (frame %d)" % (called, depth) if depth else ""
            return "%s:%d in %s%s" % (frame.File.split("/")[-1], frame.Line, function.partition(".")[2].split(").")[-1], waits)
        called = function.split(".")[-1]
        called = {"chansend1": "a send", "chanrecv1": "a receive", "chanrecv2": "a receive", "selectgo": "select"}.get(called, called)
    return None
