using Cluster;
using Cluster.Learning.Running;
using Cluster.Learning.Training;
using Cluster.Silo;
using Cluster.Silo.Compute;
using Cluster.Silo.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Hosting;

/// <summary>Lets a silo take part in machine learning.</summary>
public static class ClusterLearningSiloBuilderExtensions
{
    /// <summary>
    /// Adds machine learning, configured by the section <c>Cluster:Learning</c>. <c>AddCluster</c> does it already; call it to change options in code.
    /// The work is done by the workers of <see cref="ClusterDataSiloBuilderExtensions.AddClusterData"/>, which it adds, too.
    /// </summary>
    public static ISiloBuilder AddClusterLearning(this ISiloBuilder builder, Action<ClusterLearningOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        if (configure is not null)
        {
            services.Configure(configure);
        }

        if (services.Any(service => service.ServiceType == typeof(LearningServices)))
        {
            return builder;
        }

        services.AddOptions<ClusterLearningOptions>().Bind(builder.Configuration.GetSection(ClusterLearningOptions.SectionName)).ValidateAnnotationsOnStart();
        services.TryAddSingleton(TimeProvider.System);
        builder.AddMessageLimit();
        services.AddSingleton<NetworkRegistry>();
        services.AddSingleton<SiloCalls<ILearningHost>>();
        services.AddSingleton<LearningServices>();
        return builder.AddClusterData().AddGrainService<LearningHost>();
    }
}
