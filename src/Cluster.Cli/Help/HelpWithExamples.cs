using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Text.RegularExpressions;

namespace Cluster.Cli.Help;

/// <summary>The commands that <c>cluster --help</c> lists under one title.</summary>
internal sealed record CommandGroup(string Title, Command[] Commands);

/// <summary>The usual help, then the command's examples and the exit codes.</summary>
internal sealed partial class HelpWithExamples(HelpAction help, CommandGroup[] groups) : SynchronousCommandLineAction
{
    // Help is shown even when the rest of the line is wrong: that is when it is needed.
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var output = parseResult.InvocationConfiguration.Output;
        var text = new StringWriter();
        parseResult.InvocationConfiguration.Output = text;
        var result = help.Invoke(parseResult);
        parseResult.InvocationConfiguration.Output = output;

        // The parser names the command after its assembly.
        var usual = SecondDefault().Replace(text.ToString(), "").Replace($"  {RootCommand.ExecutableName} ", "  cluster ");
        if (parseResult.CommandResult.Command is RootCommand)
        {
            output.Write(usual.AsSpan(0, usual.IndexOf("Commands:", StringComparison.Ordinal)));
            WriteGroups(output);
        }
        else
        {
            output.Write(usual);
        }

        if (parseResult.CommandResult.Command is CliCommand { Examples: { Count: > 0 } examples })
        {
            output.WriteLine("Examples:");
            foreach (var example in examples)
                output.WriteLine($"  {example}");

            output.WriteLine();
        }

        output.WriteLine(ExitCode.Help);
        return result;
    }

    /// <summary>Lists each command with the first sentence of its description.</summary>
    private void WriteGroups(TextWriter output)
    {
        foreach (var group in groups)
        {
            output.WriteLine($"{group.Title}:");
            foreach (var command in group.Commands)
                output.WriteLine($"  {command.Name,-14}{command.Description!.Split(". ")[0].TrimEnd('.')}.");

            output.WriteLine();
        }

        output.WriteLine("Nouns can be singular or plural, as in 'cluster locks list'. For details, run 'cluster COMMAND --help'.");
        output.WriteLine();
    }

    /// <summary>Matches the raw default value that the parser appends to a description that already states the default.</summary>
    [GeneratedRegex(@"(?<=Default: (?:(?!\n  -)[^\[])*)\s*\[default: [^\]]*\]")]
    private static partial Regex SecondDefault();
}
