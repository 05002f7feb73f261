namespace Cluster.Transactions.Protocol;

/// <summary>The outcome of a declared transaction.</summary>
internal enum DeclaredResultKind : byte
{
    /// <summary>The transaction ran and returned a result.</summary>
    Returned,

    /// <summary>The transaction threw, so it wrote nothing.</summary>
    Threw,

    /// <summary>The transaction can never run, because a state or type that it needs does not exist. It wrote nothing.</summary>
    Impossible,

    /// <summary>The session is unknown or has expired. The transaction does not run now, but may have run earlier.</summary>
    UnknownSession,

    /// <summary>A new session, whose number is the value.</summary>
    Opened,
}
