using Cluster;
using Cluster.Learning.Running;
using Cluster.Learning.Serving;
using Cluster.Learning.Training;
using Cluster.Silo;
using Cluster.Silo.Graphs;
using Cluster.Silo.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Hosting;

/// <summary>Extension methods that add machine learning to a silo.</summary>
public static class ClusterLearningSiloBuilderExtensions
{
    /// <summary>
    /// Adds machine learning, configured from the <c>Cluster:Learning</c> section. <c>AddCluster</c> already calls this method; call it
    /// yourself to set options in code. This method also calls <see cref="ClusterDataSiloBuilderExtensions.AddClusterData"/>, whose workers
    /// run the training.
    /// </summary>
    public static ISiloBuilder AddClusterLearning(this ISiloBuilder builder, Action<ClusterLearningOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.BeginFeature<ClusterLearningOptions, LearningServices>(ClusterLearningOptions.SectionName, configure))
            return builder;

        var services = builder.Services;
        builder.AddMessageLimit();
        services.AddSingleton<NetworkRegistry>();
        services.AddSingleton<SiloCalls<ILearningHost>>();
        services.TryAddSingleton(MediaDecoders.None);
        services.AddSingleton<ModelLoader>();
        services.AddSingleton<PregelCode>();
        services.AddSingleton<IsolatedGraphs>();
        services.AddSingleton<HostedTrainings>();
        services.AddSingleton<LearningServices>();
        return builder.AddClusterData().AddGrainService<LearningHost>();
    }
}
