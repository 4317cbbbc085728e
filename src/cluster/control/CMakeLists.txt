distkv_module(control TEST_DEPS sim memory_engine
  PUBLIC directory_client.h directory_copy.h enrolment.h question.h audit/auditor.h
    failover/failovers.h failover/standbys.h failover/succession.h probes/probes.h
    probes/recent_durations.h reconcile/cluster_view.h reconcile/growth.h reconcile/hand_over.h
    reconcile/led_group.h reconcile/planner.h reconcile/reconciler.h reconcile/spans.h
    reconcile/healing.h)
