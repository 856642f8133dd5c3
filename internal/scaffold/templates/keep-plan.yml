      - name: Keep the planned assembly for a manual deploy
        if: failure() && steps.deploy.outputs.plan-digest
        uses: actions/upload-artifact@v6
        with:
          name: plan-${{ steps.deploy.outputs.plan-digest }}-${{ [[DeployedCommit]] }}
          path: ${{ runner.temp }}/assembly.tar
          overwrite: true
          retention-days: 30
