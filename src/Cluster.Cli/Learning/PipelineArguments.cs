using System.CommandLine;
using Cluster.Learning;
using Cluster.Shared;

namespace Cluster.Cli.Learning;

/// <summary>The options of all commands that train: the steps of the pipeline, and where the model goes.</summary>
/// <param name="exampleSettings">Settings of the command's estimators, for its help.</param>
internal sealed class PipelineArguments(string exampleSettings)
{
    private readonly Option<bool> _scale = new("--scale")
    {
        Description = "Standardize numeric columns to mean 0 and variance 1. Support vectors, clusters and components need this.",
    };

    private readonly Option<bool> _dates = new("--dates")
    {
        Description = "Add the year, month, day, weekday and hour of each column of dates as features.",
    };

    private readonly Option<string?> _components = new("--components")
    {
        Description = "Replace the features with this many principal components, or with enough for a share of the variance such as 0.95.",
        HelpName = "N",
    };

    private readonly Option<string[]> _set = new("--set")
    {
        Description = $"A setting of the model or a step, such as {exampleSettings} "
            + "or SimpleImputer.Strategy=median. Repeat it for more.",
        HelpName = "NAME=VALUE",
    };

    private readonly Option<string?> _save = new("--save")
    {
        Description = "Save the model with its preprocessing as an ONNX file.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _publish = new("--publish")
    {
        Description = "Publish the model under this name. All silos serve it.",
        HelpName = "NAME",
    };

    public void AddTo(Command command) => Array.ForEach<Option>([_scale, _dates, _components, _set, _save, _publish], command.Add);

    public ModelChoice Choice(CommandContext context, uint randomState = 0) =>
        new(context.Arguments.GetValue(_scale), context.Arguments.GetValue(_dates), randomState, context.Arguments.GetValue(_set) ?? [])
        {
            Components = context.Arguments.GetValue(_components),
        };

    /// <summary>Saves and publishes the model, if the options ask for it.</summary>
    public async Task<PublishedModel?> KeepAsync(
        CommandContext context, ClusterClient client, TrainedModel model, ModelScore? score, CancellationToken cancellationToken)
    {
        if (context.Arguments.GetValue(_save) is { } file)
            await model.SaveOnnxAsync(file, cancellationToken);

        if (context.Arguments.GetValue(_publish) is not { } name)
            return null;

        var published = await client.Models.PublishScoredAsync(name, model, score, cancellationToken);
        context.WriteWarnings(PublishCommand.WarningsOf(published));
        return published;
    }
}
