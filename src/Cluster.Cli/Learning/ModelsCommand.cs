using System.CommandLine;
using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Shared;

namespace Cluster.Cli.Learning;

/// <summary><c>cluster learning models</c>: the published models.</summary>
internal sealed class ModelsCommand : CliCommand
{
    public ModelsCommand() : base("models", "Lists the published models with their versions.")
    {
    }

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var models = await connection.Client.Models.ListAsync(cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(models, CliJson.Documents.IReadOnlyListPublishedModel);
            return ExitCode.Ok;
        }

        if (models.Count == 0)
        {
            context.WriteNote("No models are published. Run 'cluster learning fit --publish NAME' to train and publish one.");
            return ExitCode.Ok;
        }

        var table = PlainTable.Create("NAME");
        table.AddColumn(PlainTable.Column("VERSION", right: true));
        table.AddColumn(PlainTable.Column("MODEL"));
        table.AddColumn(PlainTable.Column("PUBLISHED"));
        table.AddColumn(PlainTable.Column("SIZE", right: true));
        foreach (var name in new[] { "TARGET", "SCORE", "SOURCE" })
            table.AddColumn(PlainTable.Column(name));
        foreach (var model in models)
        {
            foreach (var version in model.Versions.Reverse())
            {
                var isCurrent = version.Number == model.Version;
                table.AddTexts(
                [
                    model.Name,
                    version.Number.ToString(CultureInfo.InvariantCulture) + (isCurrent ? "*" : " "),
                    version.Kind,
                    version.Published.ToLocalTime().ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture),
                    ByteSize.Format(version.Bytes),
                    FitReport.Short(version.Origin?.Target ?? ""),
                    version.Origin is { } origin ? ModelMetric.Summary(origin.Scores, 1) : "",
                    FitReport.Short(Path.GetFileName(version.Origin?.Source?.TrimEnd('/') ?? "")),
                ]);
            }
        }

        context.Terminal.OutputConsole().Write(table);
        context.WriteNote("* the version being served");
        return ExitCode.Ok;
    }
}

/// <summary><c>cluster learning use NAME VERSION</c>: switches the served version.</summary>
internal sealed class UseVersionCommand : CliCommand
{
    private readonly ModelNameArgument _name = new();

    private readonly Argument<int> _version = new("VERSION")
    {
        Description = "The version number, as listed by 'cluster learning models'.",
    };

    public UseVersionCommand() : base("use", "Switches the served version of a model.")
    {
        Add(_name);
        Add(_version);
        Add(new IfMatchOption());
    }

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        PublishCommand.Write(context, await connection.Client.Models.IfMatch(context.IfMatch).UseVersionAsync(
            context.Arguments.GetRequiredValue(_name), context.Arguments.GetRequiredValue(_version), cancellationToken));
        return ExitCode.Ok;
    }
}

/// <summary><c>cluster learning delete NAME</c>: deletes a model.</summary>
internal sealed class DeleteModelCommand : CliCommand
{
    private readonly ModelNameArgument _name = new();

    public DeleteModelCommand() : base("delete", "Deletes a published model with all its versions.")
    {
        Add(_name);
        Add(new IfMatchOption());
    }

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var name = context.Arguments.GetRequiredValue(_name);
        await connection.Client.Models.IfMatch(context.IfMatch).DeleteAsync(name, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(
                new SortedDictionary<string, string> { ["deleted"] = name }, CliJson.Documents.SortedDictionaryStringString);
        }
        else
        {
            context.WriteLine($"{name} is deleted.");
        }

        return ExitCode.Ok;
    }
}
