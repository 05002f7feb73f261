namespace Cluster.Silo.Registers.Hosting;

internal sealed partial class RegisterDispatcher
{
    /// <summary>Grains write registers as they are deactivated, and without the loop no operation is repeated or timed out.</summary>
    protected override int Stage => ServiceLifecycleStage.ApplicationServices;
}
