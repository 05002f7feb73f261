using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Parsing;

namespace Cluster.Cli.Help;

/// <summary><c>cluster completion suggest</c>. It reads standard input, because shells differ in how they pass empty arguments.</summary>
internal sealed class SuggestCommand : CliCommand
{
    public SuggestCommand() : base("suggest", "Reads the start of a command line, and prints the completions of its last word.") =>
        Hidden = true;

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var line = await context.Terminal.Input.ReadLineAsync(cancellationToken) ?? "";
        var start = line.LastIndexOf(' ') + 1;
        string[] before = [.. CommandLineParser.SplitCommandLine(line[..start]).Skip(1)];
        var word = line[start..];
        var candidates = Candidates(context.Arguments.RootCommandResult.Command, before, word);
        foreach (var candidate in candidates.Where(candidate => candidate.StartsWith(word, StringComparison.Ordinal)).Distinct())
            await context.Terminal.Output.WriteAsync($"{candidate}\n", cancellationToken);

        return ExitCode.Ok;
    }

    private static IEnumerable<string> Candidates(Command root, string[] before, string word)
    {
        if (before.Contains("--"))
            return [];

        var result = root.Parse(before, CommandLine.Parsing).CommandResult;
        var options = UsageError.Options(result).Where(option => !option.Hidden).ToList();
        var previous = options.Find(option => option.Aliases.Prepend(option.Name).Contains(before.LastOrDefault()));
        if (previous is { Arity.MinimumNumberOfValues: > 0 })
            return UsageError.Values(previous);
        if (word.StartsWith('-'))
            return options.Select(option => option.Name);

        // Offer one name for each command, so that "regi" completes without a choice between register and registers.
        var commands = result.Command.Subcommands.Where(command => !command.Hidden).SelectMany(command =>
            command.Aliases.Prepend(command.Name).Where(name => name.StartsWith(word, StringComparison.Ordinal)).Take(1));
        var next = result.Command.Arguments.FirstOrDefault(
            argument => (result.GetResult(argument)?.Tokens.Count ?? 0) < argument.Arity.MaximumNumberOfValues);
        return commands.Concat(next?.GetCompletions(CompletionContext.Empty).Select(item => item.Label) ?? []);
    }
}
