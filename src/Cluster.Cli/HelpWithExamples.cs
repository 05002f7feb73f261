using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Text.RegularExpressions;

namespace Cluster.Cli;

/// <summary>The usual help, then the command's examples and the exit codes.</summary>
internal sealed partial class HelpWithExamples(HelpAction help) : SynchronousCommandLineAction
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
        output.Write(SecondDefault().Replace(text.ToString(), "").Replace($"  {RootCommand.ExecutableName} ", "  cluster "));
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

    /// <summary>Matches the raw default value that the parser appends to a description that already states the default.</summary>
    [GeneratedRegex(@"(?<=Default: (?:(?!\n  -)[^\[])*)\s*\[default: [^\]]*\]")]
    private static partial Regex SecondDefault();
}
