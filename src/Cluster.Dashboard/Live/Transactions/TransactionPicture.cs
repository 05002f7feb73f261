using Cluster.Transactions;

namespace Cluster.Dashboard.Live;

/// <summary>How the cluster's transactions go; a page looks for the transactions themselves.</summary>
internal sealed record TransactionPicture(TransactionStatistics Statistics);
