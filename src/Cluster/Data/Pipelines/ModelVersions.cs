using Cluster.Learning;
using Cluster.Learning.Protocol;

namespace Cluster.Data.Pipelines;

/// <summary>Chooses one version of each model that a job predicts with.</summary>
internal sealed class ModelVersions(ClusterModels models)
{
    private readonly Dictionary<string, ServedVersion> _versions = [];

    /// <summary>Returns a node's plan with the versions that are being served.</summary>
    public async Task<PlanNode> PinAsync(Node node, PlanNode plan, CancellationToken cancellationToken)
    {
        if (node is IPredictItemsNode { Model.Name: var name } predict)
        {
            if (!_versions.TryGetValue(name, out var version))
                _versions[name] = version = await models.FindAsync(name, cancellationToken).ConfigureAwait(false);

            predict.Check(await models.DescribeAsync(name, cancellationToken).ConfigureAwait(false));
            plan = plan with { Settings = new PinnedModel(name, version).Write() };
        }

        var inputs = new List<PlanNode>();
        foreach (var (input, planned) in node.Parts.Inputs.Zip(plan.Inputs))
            inputs.Add(await PinAsync(input, planned, cancellationToken).ConfigureAwait(false));

        return plan with { Inputs = inputs };
    }
}
