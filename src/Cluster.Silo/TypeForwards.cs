using System.Runtime.CompilerServices;

// Stored data looks for these types in this assembly. A stream keeps the compiled program that started it, which may host a silo.
[assembly: TypeForwardedTo(typeof(Cluster.Data.WordCountMapper))]
[assembly: TypeForwardedTo(typeof(Cluster.Data.WordCountReducer))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterDataOptions))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterFilesOptions))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterLearningOptions))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterLocksOptions))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterRegistersOptions))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterSagasOptions))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterSiloOptions))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterSqlOptions))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterStoreOptions))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.ClusterTransactionsOptions))]
[assembly: TypeForwardedTo(typeof(Orleans.Hosting.ClusterDataSiloBuilderExtensions))]
[assembly: TypeForwardedTo(typeof(Orleans.Hosting.ClusterFilesSiloBuilderExtensions))]
[assembly: TypeForwardedTo(typeof(Orleans.Hosting.ClusterLearningSiloBuilderExtensions))]
[assembly: TypeForwardedTo(typeof(Orleans.Hosting.ClusterLocksSiloBuilderExtensions))]
[assembly: TypeForwardedTo(typeof(Orleans.Hosting.ClusterRegistersSiloBuilderExtensions))]
[assembly: TypeForwardedTo(typeof(Orleans.Hosting.ClusterSagasSiloBuilderExtensions))]
[assembly: TypeForwardedTo(typeof(Orleans.Hosting.ClusterSqlSiloBuilderExtensions))]
[assembly: TypeForwardedTo(typeof(Orleans.Hosting.ClusterStoresSiloBuilderExtensions))]
[assembly: TypeForwardedTo(typeof(Orleans.Hosting.ClusterTransactionsSiloBuilderExtensions))]

// A grain storage provider that writes JSON records the class and the assembly of each state.
[assembly: TypeForwardedTo(typeof(Cluster.Learning.Serving.StoredPiece))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.Data.Uploads.StoredPiece))]
[assembly: TypeForwardedTo(typeof(Cluster.Silo.Streams.Hosting.StoredContent))]
