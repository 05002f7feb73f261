using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Cluster.Cli.Connection;
using Cluster.Cli.Json;
using Cluster.LocalHosting.Control;

namespace Cluster.Cli;

/// <summary>One invocation of a command: its arguments, its terminal and the cluster it talks to.</summary>
internal sealed class CommandContext(CommandLine commandLine, ParseResult parseResult)
{
    private ClusterLocation? _location;

    public Terminal Terminal => commandLine.Terminal;

    public ParseResult Arguments => parseResult;

    public bool Json { get; } = GlobalOptions.ValueOf<bool>(parseResult, GlobalOptions.JsonName);

    public bool Verbose { get; } = GlobalOptions.ValueOf<bool>(parseResult, GlobalOptions.VerboseName);

    /// <summary>The value of <c>--if-match</c>, or null.</summary>
    public string? IfMatch =>
        parseResult.CommandResult.Command.Options.OfType<IfMatchOption>().Select(parseResult.GetValue).FirstOrDefault();

    /// <summary>The <c>--data</c> folder as an absolute path, or null.</summary>
    /// <exception cref="CommandFailedException">It is a file (exit code 2).</exception>
    public string? Data => GlobalOptions.ValueOf<string?>(parseResult, GlobalOptions.DataName) is not { Length: > 0 } data ? null
        : File.Exists(Terminal.FullPath(data))
            ? throw new CommandFailedException(
                ExitCode.Usage, $"--data {data} is a file. Specify the .cluster folder or its parent.")
        : Terminal.FullPath(data);

    /// <summary>The target cluster.</summary>
    /// <exception cref="CommandFailedException">There is none (exit code 3).</exception>
    public ClusterLocation Location => _location ??= ClusterLocation.Find(Data, Terminal.WorkingDirectory);

    /// <summary>A client of the AppHost's control API.</summary>
    /// <exception cref="CommandFailedException">No AppHost runs (exit code 3).</exception>
    public ControlClient OpenControl() => new(Location.RequireAppHost());

    /// <summary>Connects to the silos, and warns while the connection is open if a store of theirs does not answer.</summary>
    /// <exception cref="CommandFailedException">None could be reached (exit code 3).</exception>
    public async Task<ClusterConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        var connection = await ConnectWithoutWarningsAsync(cancellationToken);
        _ = connection.WarnOfOutagesAsync(warning => WriteWarnings([warning]));
        return connection;
    }

    public Task<ClusterConnection> ConnectWithoutWarningsAsync(CancellationToken cancellationToken) =>
        commandLine.ConnectAsync(Location, Verbose ? Terminal.Error : null, cancellationToken);

    public void WriteLine(string text = "") => Terminal.Output.WriteLine(text);

    /// <summary>Writes an informational message to stderr, unless <c>--json</c> is set.</summary>
    public void WriteNote(string? text)
    {
        if (!Json && text is not null)
            Terminal.Error.WriteLine(text);
    }

    /// <summary>Writes each warning as a note. With <c>--json</c>, the command's document has them.</summary>
    public void WriteWarnings(IEnumerable<string> warnings)
    {
        foreach (var warning in warnings)
            WriteNote($"warning: {warning}");
    }

    /// <summary>Writes the command's JSON document. Take <paramref name="type"/> from <see cref="CliJson.Documents"/>.</summary>
    public void WriteDocument<T>(T document, JsonTypeInfo<T> type) =>
        Terminal.Output.WriteLine(JsonSerializer.Serialize(document, type));

    /// <summary>Writes one JSON line immediately. Take <paramref name="type"/> from <see cref="CliJson.Lines"/>.</summary>
    public void WriteJsonLine<T>(T document, JsonTypeInfo<T> type)
    {
        Terminal.Output.WriteLine(JsonSerializer.Serialize(document, type));
        Terminal.Output.Flush();
    }
}
