using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Sagas;

namespace Cluster.Cli.Sagas;

/// <summary>The output of <c>saga purge</c>.</summary>
internal sealed record SagaPurgeDocument(int Purged);

/// <summary><c>cluster saga purge</c>: deletes finished sagas before their retention ends.</summary>
internal sealed class SagaPurgeCommand : CliCommand
{
    private readonly SagaIdArgument _id = new()
    {
        Arity = ArgumentArity.ZeroOrOne,
        Description = "The saga ID. Omit it to select all finished sagas that match the options.",
    };

    private readonly SagaFilterOptions _filter = new();

    public SagaPurgeCommand() : base("purge", "Deletes finished sagas with their state and history. Their IDs can then be used again.")
    {
        Add(_id);
        _filter.AddTo(this);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples => ["cluster saga purge trip-42", "cluster saga purge --state completed --until 7d"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var (id, filter) = (context.Arguments.GetValue(_id), _filter.Of(context));
        if (id is null == (filter == new SagaFilter()))
            throw new CommandFailedException(ExitCode.Usage, "Give either a saga ID or a filter, such as --kind or --until.");

        await using var connection = await context.ConnectAsync(cancellationToken);
        var sagas = connection.Client.Sagas.IfMatch(context.IfMatch);
        if (id is not null)
            await sagas.Get(id).PurgeAsync(cancellationToken);

        var purged = id is null ? await sagas.PurgeAsync(filter, cancellationToken) : 1;
        if (context.Json)
            context.WriteDocument(new SagaPurgeDocument(purged), CliJson.Documents.SagaPurgeDocument);
        else
            context.WriteLine($"Purged {Plural.Count(purged, "saga")}.");

        return ExitCode.Ok;
    }
}
