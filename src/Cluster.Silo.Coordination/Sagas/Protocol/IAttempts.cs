namespace Cluster.Silo.Sagas.Protocol;

/// <summary>A driver's view of the attempts of its saga's steps.</summary>
internal interface IAttempts
{
    /// <summary>Whether this driver is currently attempting the step.</summary>
    bool IsInFlight(int step);

    /// <summary>Whether this driver or an earlier one may have attempted the step.</summary>
    bool MayHaveBegun(int step);
}
