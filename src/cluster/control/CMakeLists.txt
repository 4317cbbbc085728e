distkv_module(control TEST_DEPS sim memory_engine
  PUBLIC directory_client.h directory_copy.h directory_machine.h enrolment.h
    knows_more.h question.h
    audit/auditor.h failover/failovers.h failover/standbys.h failover/succession.h probes/probes.h
    probes/recent_durations.h
    reconcile/cluster_view.h reconcile/growth.h reconcile/hand_over.h reconcile/planner.h
    reconcile/reconciler.h reconcile/spans.h reconcile/splits.h reconcile/healing.h)
