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

    private readonly MirrorOptions _options;

    public MirrorCommand()
        : base("mirror", "Copies PostgreSQL tables to tables of the cluster, and keeps the copies up to date.") => _options = new(this);

    public override IReadOnlyList<string> Examples =>
    [
        "cluster mirror shop --all --deletion-vectors",
        "cluster mirror crm --all --prefix crm_ --exclude sessions --exclude users.birthday",
        "cluster mirror shop billing.invoices --name billing",
        "cluster mirror shop orders --again",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        // A wrong database is refused before the connection.
        var (name, statement) = (_options.StreamOf(context.Arguments), _options.StatementOf(context.Arguments, null));
        await using var connection = await context.ConnectAsync(cancellationToken);
        var (streams, sql) = (connection.Client.Streams, connection.Client.Sql);
        if ((await streams.ListAsync(cancellationToken)).FirstOrDefault(stream => stream.Name == name) is { } existing)
            statement = _options.StatementOf(context.Arguments, existing.Query ?? "");

        var result = await sql.ExecuteAsync(SqlQuery.FromText(statement), cancellationToken);
        SqlCommand.WriteWarnings(context, result.Warnings);
        var removes = _options.Removes(context.Arguments);
        if (!removes)
            context.WriteNote($"{result.Message} It continues if you stop this command.");

        if (_options.TakesSchemas(context.Arguments))
            context.WriteNote("To keep a table or a column out of the cluster, add --exclude TABLE or --exclude TABLE.COLUMN.");

        var status = removes
            ? await streams.Get(name).GetStatusAsync(cancellationToken)
            : await WaitForSnapshotAsync(context, streams.Get(name), cancellationToken);
        if (context.Json)
            context.WriteDocument(status, CliJson.Documents.StreamStatus);
        else if (removes)
            context.WriteLine(result.Message);
        else
            context.WriteLine($"The copies are complete, and follow each change. To end that: cluster sql \"DROP STREAM {name}\"");

        return ExitCode.Ok;
    }

    private async Task<StreamStatus> WaitForSnapshotAsync(CommandContext context, StreamJob stream, CancellationToken cancellationToken)
    {
        for (string? shown = null; ; await Task.Delay(PollInterval, TimeProvider.System, cancellationToken))
        {
            var status = await stream.GetStatusAsync(cancellationToken);
            if (status.State != StreamState.Running || status is { HeldAt: not null, IsProblemOfCopies: false })
                throw Incomplete(status.Problem ?? "The stream was stopped.");

            if (status is { Progress: null, Stages.Count: > 0 })
                return Checked(status, [.. _options.CopiesOf(context.Arguments)]);

            var note = status.IsProblemOfCopies ? status.Progress : status.Problem ?? status.Progress;
            if (note is not null && note != shown)
                context.WriteNote(KeyText.Display(shown = note, 2000));
        }
    }

    /// <summary>A table that only a schema includes may be left out. The statement has warned of it.</summary>
    private static StreamStatus Checked(StreamStatus status, string[] named)
    {
        var problems = status.Copies.Where(IsMissed).Select(copy => $"{copy.Table}: {copy.Message}").ToList();
        return problems is [] ? status : throw Incomplete($"{string.Join(' ', problems)} The other copies follow each change.");

        bool IsMissed(TableCopy copy) => copy.State == TableCopyState.Stopped || (copy.State == TableCopyState.LeftOut && IsNamed(copy));

        bool IsNamed(TableCopy copy) =>
            named.Intersect([copy.Table, MirrorOptions.WithoutSchema(copy.Source)], StringComparer.OrdinalIgnoreCase).Any();
    }

    private static CommandFailedException Incomplete(string reason) => new(ExitCode.Failed, $"The copies are incomplete. {reason}");
}
