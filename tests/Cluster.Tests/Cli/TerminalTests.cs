using Cluster.Cli;
using Cluster.Cli.Resources;
using Spectre.Console;

namespace Cluster.Tests.Cli;

/// <summary>Tables on a terminal that is too narrow for them.</summary>
public sealed class TerminalTests
{
    private static readonly Table Resources = ResourceTable.Create(
        [FakeAppHost.Resource("silo-1"), FakeAppHost.Resource("silo-2")], DateTimeOffset.UnixEpoch);

    [Fact]
    public void Table_OnANarrowTerminal_HasOneLineForEachResource()
    {
        var output = new StringWriter();
        var terminal = new Terminal { Output = output, Error = TextWriter.Null, IsOutputInteractive = true, WorkingDirectory = "/" };

        terminal.OutputConsole().Write(Resources);

        Assert.Equal(3, Lines(output).Length);
        Assert.Contains("http://127.0.0.1/silo-2", Lines(output)[2], StringComparison.Ordinal);
    }

    [Fact]
    public void Cropped_OnANarrowTerminal_EndsWhereTheTerminalEnds()
    {
        var output = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No });
        console.Profile.Width = 24;

        console.Write(new Cropped(Resources));

        Assert.Equal(3, Lines(output).Length);
        Assert.All(Lines(output), line => Assert.InRange(line.Length, 1, 24));
        Assert.StartsWith("silo-2", Lines(output)[2], StringComparison.Ordinal);
    }

    private static string[] Lines(StringWriter output) =>
        output.ToString().ReplaceLineEndings("\n").Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
