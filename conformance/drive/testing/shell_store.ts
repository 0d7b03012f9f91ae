/**
 * An adapter program that starts fast, for the tests of the command line and of parallel jobs.
 *
 * @module
 */
import type { Hello } from "../api/adapter.ts";

/** Shell code that a {@link shellStore} runs at certain moments. */
export type ShellHooks = Partial<Record<"start" | "crash" | "pause" | "end", string>>;

/** The command of a correct store on one node, which keeps its lists in the variables of a shell. */
export function shellStore(hello: Partial<Hello> = {}, hooks: ShellHooks = {}): string[] {
  const { start = ":", crash = ":", pause = ":", end = ":" } = hooks;
  const whole: Hello = {
    name: "shell",
    nodes: [{ name: "a", az: "a" }],
    capabilities: ["crash", "restart", "pause", "heal", "cut-power"],
    tolerates: { down: "none", wiped: "none" },
    clients: 1,
    transactionSize: 1,
    recoverySeconds: 30,
    ...hello,
  };
  const script = `${start}
    while read -r line; do
      # The padding of a value is dropped, because a shell is slow to match a long line.
      [ \${#line} -lt 1000 ] || { line=$(printf %.200s "$line"); line=\${line%,\\"*}; }
      id=\${line#*:}; id=\${id%%,*}; reads=; outcome=ok
      operands=\${line##*[[]}; operands=\${operands%%]*}; operands=\${operands#*,}
      key=\${operands%,*}
      case $state$line in
        *hello*) echo '${JSON.stringify({ id: 1, ...whole })}'; continue;;
        *'"op":"reset"'*) for key in $keys; do unset "list$key"; done;;
        *'"op":"crash"'*|*'"op":"cut-power"'*) state=dead; ${crash};;
        *'"op":"pause"'*) ${pause};;
        *'"op":"restart"'*) state=;;
        dead*) outcome=failed;;
        *'"read"'*) eval "list=\\$list$key"; reads="[\${list#,}]";;
        *'"append"'*) keys="$keys $key"; eval "list$key=\\$list$key,\${operands#*,}";;
      esac
      echo "{\\"id\\":$id,\\"outcome\\":\\"$outcome\\",\\"reads\\":[$reads]}"
    done
    ${end}`;
  return ["sh", "-c", script];
}
