namespace Cluster.Silo.Registers.Hosting;

internal sealed partial class RegisterDispatcher
{
    /// <summary>Grains write registers while they deactivate, and those writes need the loop for retries and timeouts.</summary>
    protected override int Stage => ServiceLifecycleStage.ApplicationServices;
}
