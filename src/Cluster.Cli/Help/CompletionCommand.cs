using System.CommandLine;
using Cluster.Cli.Json;

namespace Cluster.Cli.Help;

/// <summary><c>cluster completion SHELL</c>: a script that asks <see cref="SuggestCommand"/>, and otherwise completes file names.</summary>
internal sealed class CompletionCommand : Command
{
    private const string Bash = """
        _cluster() {
            local IFS=$'\n'
            COMPREPLY=($(cluster completion suggest <<<"${COMP_LINE:0:COMP_POINT}" 2>/dev/null))
        }
        complete -o default -F _cluster cluster
        """;

    private const string Zsh = """
        #compdef cluster
        _cluster() {
            local -a found
            found=(${(f)"$(cluster completion suggest <<<"${words[1,CURRENT-1]} $PREFIX" 2>/dev/null)"})
            if (( $#found )); then compadd -a found; else _files; fi
        }
        # In a folder of $fpath, zsh runs this file as the function itself.
        if [[ $funcstack[1] == _cluster ]]; then _cluster "$@"; else compdef _cluster cluster; fi
        """;

    private const string PowerShell = """
        Register-ArgumentCompleter -Native -CommandName cluster -ScriptBlock {
            param($word, $command, $cursor)
            $length = $cursor - $command.Extent.StartOffset
            $command.Extent.Text.PadRight($length).Substring(0, $length) | cluster completion suggest 2>$null
        }
        """;

    public CompletionCommand() : base("completion", "Prints a script that sets up tab completion in bash, zsh or PowerShell.")
    {
        Add(new ScriptCommand("bash", Bash, "~/.bashrc", "eval \"$(cluster completion bash)\""));
        Add(new ScriptCommand("zsh", Zsh, "~/.zshrc, after compinit", "eval \"$(cluster completion zsh)\""));
        Add(new ScriptCommand("powershell", PowerShell, "$PROFILE", "cluster completion powershell | Out-String | Invoke-Expression"));
        Add(new SuggestCommand());
    }

    private sealed class ScriptCommand(string shell, string script, string profile, string line)
        : CliCommand(shell, $"Add this line to {profile}: {line}")
    {
        public override Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
        {
            // The bash of Git for Windows does not accept carriage returns.
            var text = script.ReplaceLineEndings("\n") + "\n";
            if (context.Json)
                context.WriteDocument(text, CliJson.Documents.String);
            else
                context.Terminal.Output.Write(text);

            return Task.FromResult(ExitCode.Ok);
        }
    }
}
