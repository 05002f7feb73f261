using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Cli.Sql;
using Cluster.Sql;
using Cluster.Storage;
using Cluster.Streams;

namespace Cluster.Cli.Streams;

/// <summary><c>cluster mirror DATABASE TABLE...</c>.</summary>
internal sealed class MirrorCommand : CliCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Argument<string> _database = new("DATABASE") { Description = "The name of a connection string on the silos." };
    private readonly Argument<string[]> _tables = new("TABLE") { Description = "The tables to copy.", Arity = ArgumentArity.OneOrMore };
    private readonly Option<string?> _name = new("--name") { Description = "The stream's name. Default: mirror_DATABASE." };

    private readonly Option<bool> _vectors = new("--deletion-vectors")
    {
        Description = "Mark changed rows instead of rewriting their files. Older Delta Lake readers refuse such copies.",
    };

    private readonly Option<int> _interval = new("--interval")
    {
        Description = "The time between commits. Default: 1.",
        HelpName = "SECONDS",
        CustomParser = IntegerParser.InRange("--interval", 1, 3600),
    };

    public MirrorCommand()
        : base("mirror", "Copies PostgreSQL tables to tables of the cluster, and keeps the copies up to date.")
    {
        Add(_database);
        Add(_tables);
        Add(_name);
        Add(_vectors);
        Add(_interval);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster mirror shop orders customers --deletion-vectors", "cluster mirror shop billing.invoices --name billing"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var database = context.Arguments.GetRequiredValue(_database);
        var name = context.Arguments.GetValue(_name)
            ?? $"mirror_{string.Concat(database.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'))}";
        var sources = context.Arguments.GetRequiredValue(_tables).Select(table => $"follow_postgres({Quote(database)}, {Quote(table)})");
        if (database.AsSpan().ContainsAny("=:"))
        {
            throw new CommandFailedException(
                ExitCode.Failed, "Set ConnectionStrings:NAME on each silo, and give that NAME as the database.");
        }

        await using var connection = await context.ConnectAsync(cancellationToken);
        var created = await connection.Client.Sql.ExecuteAsync(
            SqlQuery.FromText($"CREATE STREAM {Quote(name, "\"")} {OptionsOf(context.Arguments)}MIRROR {string.Join(", ", sources)}"),
            cancellationToken);
        SqlCommand.WriteWarnings(context, created.Warnings);
        context.WriteNote($"{created.Message} It continues if you stop this command.");

        var status = await WaitForSnapshotAsync(context, connection.Client.Streams.Get(name), cancellationToken);
        if (context.Json)
            context.WriteDocument(status, CliJson.Documents.StreamStatus);
        else
            context.WriteLine($"The copies are complete, and follow each change. To end that: cluster sql \"DROP STREAM {name}\"");

        return ExitCode.Ok;
    }

    /// <summary>Returns the WITH clause. It is left out if it is not needed, because older silos refuse it.</summary>
    private string OptionsOf(ParseResult arguments)
    {
        var options = new List<string>();
        if (arguments.GetValue(_vectors))
            options.Add("deletion_vectors = true");

        if (arguments.GetValue(_interval) is > 0 and var seconds)
            options.Add($"interval = {seconds} SECONDS");

        return options.Count == 0 ? "" : $"WITH ({string.Join(", ", options)}) ";
    }

    private static async Task<StreamStatus> WaitForSnapshotAsync(
        CommandContext context, StreamJob stream, CancellationToken cancellationToken)
    {
        for ((string? shown, long? copied) = (null, null); ; await Task.Delay(PollInterval, TimeProvider.System, cancellationToken))
        {
            var status = await stream.GetStatusAsync(cancellationToken);
            if (status.State != StreamState.Running || status.HeldAt is not null)
            {
                throw new CommandFailedException(
                    ExitCode.Failed, $"The copies are incomplete. {status.Problem ?? "The stream was stopped."}");
            }

            // The tables have an epoch's rows before the next epoch ends.
            copied ??= status is { Progress: null, Stages.Count: > 0 } ? status.Epoch : null;
            if (status.Epoch > copied)
                return status;

            if ((status.Problem ?? status.Progress) is { } note && note != shown)
                context.WriteNote(KeyText.Display(shown = note, 2000));
        }
    }

    private static string Quote(string text, string mark = "'") => mark + text.Replace(mark, mark + mark, StringComparison.Ordinal) + mark;
}
