using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Learning;

namespace Cluster.Cli.Learning;

/// <summary><c>cluster learning publish NAME FILE</c>: publishes a model for the silos to serve.</summary>
internal sealed class PublishCommand : CliCommand
{
    private readonly ModelNameArgument _name = new();

    private readonly Argument<string> _file = new("FILE")
    {
        Description = "An ONNX file on this machine or in a store, written by 'cluster learning fit --save' "
            + "or exported from a library such as scikit-learn, PyTorch or TensorFlow.",
    };

    private readonly Option<string[]> _columns =
        TableArguments.Names("--column", "The name of an input column of an imported model, in input order.", "NAME");

    private readonly Option<string[]> _classes =
        TableArguments.Names("--class", "The name of a class of an imported model, in output order.", "NAME");

    public PublishCommand() : base("publish", "Publishes a model as the next version under a name. All silos serve it.")
    {
        Add(_name);
        Add(_file);
        Add(_columns);
        Add(_classes);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster learning publish penguins penguins.onnx",
        "cluster learning publish iris torch.onnx --class setosa --class versicolor --class virginica",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var options =
            new OnnxOptions { Columns = context.Arguments.GetValue(_columns) ?? [], Classes = context.Arguments.GetValue(_classes) ?? [] };
        await using var connection = await context.ConnectAsync(cancellationToken);
        var published = await connection.Client.Models.IfMatch(context.IfMatch).PublishAsync(
            context.Arguments.GetRequiredValue(_name), context.Arguments.GetRequiredValue(_file), options, cancellationToken);
        context.WriteWarnings(WarningsOf(published));
        Write(context, published);
        return ExitCode.Ok;
    }

    /// <summary>How a version that was just published differs from the one before.</summary>
    public static IReadOnlyList<string> WarningsOf(PublishedModel? published) => published?.Versions[^1].Origin?.Warnings ?? [];

    /// <summary>Prints the version being served.</summary>
    public static void Write(CommandContext context, PublishedModel published)
    {
        if (context.Json)
        {
            context.WriteDocument(published, CliJson.Documents.PublishedModel);
        }
        else
        {
            context.WriteLine(
                $"{published.Name} serves version {published.Version}, "
                + $"{published.Versions.First(version => version.Number == published.Version).Kind}.");
        }
    }
}
