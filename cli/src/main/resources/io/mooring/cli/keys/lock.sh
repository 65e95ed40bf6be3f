# shellcheck shell=sh disable=SC2154,SC2317 # LauncherJob sets _lock_directory; eval calls functions
# Runs `mooring lock` in the launcher's shell, which still has the caller's environment, descriptors
# and signal dispositions. A JVM cannot pass these on to a command. There are four processes:
#
#   this shell    reports the signals that it receives, and exits with the holder's status
#   the holder    the JVM, which ignores signals, holds the lock and supervises the command
#   the runner    runs the command, and reports its process ID and exit status
#   the witness   reports signals that were sent to the whole process group or cgroup, which the
#                 holder must not forward because the command has already received them. It also
#                 has the command killed if the holder dies.
#
# The runner and the witness are not descendants of this shell (see _lock_run). A supervisor that
# kills this shell's process tree misses the command, but it also misses the witness.
#
# Reports are lines in the file "events", which LauncherJob reads. Only the holder keeps the FIFO
# "holder" open for writing: it writes one line when it has the lock and another when it has
# finished, so EOF means that it has died. Variables have a prefix so that they don't overwrite the
# caller's. The container image has no programs other than the shell.

set +e
_lock_start=$_lock_directory/start
_lock_fifo=$_lock_directory/holder
_lock_signals='HUP INT QUIT TERM USR1 USR2 ALRM PIPE ABRT TRAP SYS IO PROF VTALRM XCPU XFSZ'
if [ -d /proc/self ]; then
  # SIGPWR, and the real-time signals that no C library reserves.
  _lock_signals="$_lock_signals 30" _lock_signal=34
  while [ $((_lock_signal += 1)) -le 64 ]; do _lock_signals="$_lock_signals $_lock_signal"; done
fi

# Writes events to standard output, and reads them on descriptor 3 and the FIFO on 4. Its command
# line must not match `pkill -f mooring`.
# shellcheck disable=SC2016 # another shell expands it
_lock_witness='
  trap "" $SIGNALS TSTP
  { unset TMOUT; read -r _ <&4 || exec /bin/sh "$LAUNCHER" "$DIRECTORY" <&3 >/dev/null; } &
  for signal in $SIGNALS; do trap "echo broadcast $signal" "$signal"; done
  kill -KILL "$PPID"
  until wait; do :; done'

# Prints the process ID of the calling subshell, for which $$ is not updated.
# shellcheck disable=SC2016
_lock_pid() { exec /bin/sh -c 'echo "$PPID"'; }

# Starts the witness and the runner. A job started with & would ignore SIGINT and SIGQUIT, which dash
# and BusyBox cannot undo. Each therefore starts in the foreground, and kills the subshell that waits
# for it. The shells' messages about killed processes are discarded.
_lock_run() {
  (
    # Opening a FIFO for reading blocks unless there is a writer, so descriptor 3 briefly is one.
    # shellcheck disable=SC2094
    exec </dev/null >&"$_lock_events" 3<>"$_lock_fifo" 4<"$_lock_fifo" 3<"$_lock_directory/events"
    SIGNALS=$_lock_signals LAUNCHER=$0 DIRECTORY=$_lock_directory MOORING_LOCK_STAGE=helper \
      /bin/sh -c "$_lock_witness"
    :
  )
  [ $? -gt 128 ] || return
  (
    _lock_waiter=$(_lock_pid)
    (
      # shellcheck disable=SC2086 # a list
      trap : $_lock_signals
      echo "runner $(_lock_pid)" >&"$_lock_events"
      kill -KILL "$_lock_waiter"
      (
        # A holder that gives up deletes the start file and then reads the events, so either it
        # finds this process or the command does not run.
        echo "command $(_lock_pid)" >&"$_lock_events" && [ -f "$_lock_start" ] || exit
        # shellcheck disable=SC1090
        . "$_lock_start"
        eval "exec 2>&$_lock_stderr $_lock_stderr>&- $_lock_events>&-"
        # With allexport, the launcher has exported these two variables.
        eval "unset _lock_option _lock_options; set $_lock_options -- \"\$@\""
        exec "$@"
      )
      echo "exit $?" >&"$_lock_events"
    )
    :
  )
}

_lock_remove_directory() { [ ! -d "$_lock_directory" ] || rm -rf "$_lock_directory" 2>/dev/null; }

_lock_fail() {
  echo "mooring: lock: $1" >&2
  _lock_remove_directory
  exit 1
}

_lock_on_signal() {
  _lock_woken=yes
  if [ -f "$_lock_directory/listening" ] || [ -n "$_lock_started" ]; then
    echo "signal $1" >&"$_lock_events"
  else
    # The holder is starting or prompting for a password, and has not contacted the cluster.
    kill -KILL "${_lock_holder:-${!:-}}" 2>/dev/null
    if [ "$1" = INT ] && [ -t 0 ]; then (trap '' TTOU && stty echo) 2>/dev/null; fi
    _lock_remove_directory
    trap - "$1"
    kill "-$1" $$
    exit 1
  fi
}

# Waits for a child process, however many signals arrive, and sets _lock_status.
_lock_wait() {
  while :; do
    _lock_woken=''
    wait "$1" 2>/dev/null
    _lock_status=$?
    if [ -z "$_lock_woken" ] || [ $_lock_status -le 128 ]; then return; fi
  done
}

# `wait` never returns while SIGCHLD is blocked. bash unblocks it at startup, and dash whenever it runs
# a program, but BusyBox never does.
/bin/sh -c :
if [ -r /proc/self/status ]; then
  while read -r _lock_field _lock_mask; do
    case $_lock_field$_lock_mask in
      SigBlk:*[13579bdf]????) _lock_fail 'SIGCHLD is blocked; unblock it before running mooring' ;;
    esac
  done </proc/self/status
fi

# Finds two descriptors that the caller does not use. One saves standard error. The other keeps the
# events file open, because the temporary directory may be cleaned up while the command runs.
true 9>&2 || exec 2>/dev/null
_lock_events=''
for _lock_stderr in 9 8 7 6 5 4 3 none; do
  [ $_lock_stderr != none ] || _lock_fail 'at least two of file descriptors 3 to 9 must be unused'
  if ! (eval ": 2>&$_lock_stderr") 2>/dev/null; then
    [ -z "$_lock_events" ] || break
    _lock_events=$_lock_stderr
  fi
done
eval "exec $_lock_events>>\"\$_lock_directory/events\""

_lock_started='' _lock_holder=''
for _lock_signal in $_lock_signals; do
  # shellcheck disable=SC2064 # expanded now, on purpose
  trap "_lock_on_signal $_lock_signal" "$_lock_signal"
done

# Without -Xrs, SIGQUIT prints a thread dump. The JVM uses SIGUSR2 unless it is given another signal.
_lock_hold() {
  # shellcheck disable=SC2086 # a list
  trap '' $_lock_signals TSTP TTIN TTOU
  export MOORING_LOCK_STAGE=holder MOORING_LOCK_DIRECTORY="$_lock_directory" _JAVA_SR_SIGNUM=16
  export MOORING_JAVA_OPTS="-Xrs -XX:+DisableAttachMechanism ${MOORING_JAVA_OPTS:-}"
  exec /bin/sh "$0" "$@"
}
if (: 9<&0) 2>/dev/null; then
  # A background job's input is /dev/null, but the holder may have to prompt for a password.
  eval "{ _lock_hold \"\$@\" <&$_lock_stderr & } $_lock_stderr<&0 $_lock_events<>\"\$_lock_fifo\""
else
  eval "{ _lock_hold \"\$@\" & } $_lock_events<>\"\$_lock_fifo\""
fi
_lock_holder=$!

# Waits for the lock in a child process, because only `wait` lets every shell run traps.
(
  # shellcheck disable=SC2086 # a list
  trap '' $_lock_signals
  unset TMOUT # bash would use it as a timeout
  # shellcheck disable=SC2094 # as in _lock_run
  exec 3<>"$_lock_fifo" <"$_lock_fifo" 3>&-
  read -r _
) 2>/dev/null &
_lock_wait $!
if [ $_lock_status = 0 ] && [ -f "$_lock_start" ]; then
  _lock_started=yes
  eval "_lock_run \"\$@\" $_lock_stderr>&2 2>/dev/null"
fi
echo 'launch over' >&"$_lock_events"
_lock_wait "$_lock_holder"

if [ -n "$_lock_started" ] && [ -f "$_lock_start" ]; then
  # The holder was killed or has crashed, and its lease will soon expire. The witness does the same,
  # but this shell must not exit before the command has.
  (
    # shellcheck disable=SC2086 # a list
    trap '' $_lock_signals TSTP
    MOORING_LOCK_STAGE=helper exec /bin/sh "$0" "$_lock_directory" <"$_lock_directory/events"
  )
  _lock_fail 'the command was stopped because the JVM that held the lock has died'
fi
_lock_remove_directory
exit "$_lock_status"
